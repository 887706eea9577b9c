/** Sends one request, and enforces its time limits until the last byte of the answer. */
import { Agent, type ClientRequestArgs, type IncomingMessage } from 'node:http';
import type { Socket } from 'node:net';
import { httpRequest } from '../host/http.ts';
import { clearTimeout, setTimeout } from '../host/time.ts';
import { connect, type TlsSession } from './connect.ts';
import type { Address } from './dial.ts';
import { codeOf, HttpError } from './http-error.ts';
import { type Environment, proxyFor } from './proxy.ts';
import type { Trust } from './trust.ts';
import { loginHeader } from './url-parts.ts';

export interface SendOptions {
  /** The default is POST with a body, and GET without. */
  readonly method?: string | undefined;
  /** The names are in lower case. */
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: Uint8Array | string | undefined;
  readonly trust?: Trust;
  /** Holds the proxy variables. The default is that of the process. */
  readonly environment?: Environment;
  /** Connects here, without a proxy. The certificate must still be that of the URL's host. */
  readonly address?: Address | undefined;
  readonly signal?: AbortSignal | undefined;
  /** Limits connecting, and every later pause. The default is a minute. */
  readonly silenceMilliseconds?: number;
  /** Limits the whole exchange. The default is no limit. */
  readonly limitMilliseconds?: number;
  /** Shares connections between requests. Only for requests that may be repeated. */
  readonly keepAlive?: boolean;
  readonly session?: TlsSession | undefined;
}

/** Firewalls of web servers refuse clients without a name. Hashes cover files as they are stored. */
const commonHeaders = { 'user-agent': 'trivet', 'accept-encoding': 'identity' };

interface Opening extends ClientRequestArgs {
  /** Equal for requests that may share a connection. */
  readonly key: string;
  open(): Promise<Socket>;
}

class Connections extends Agent {
  override getName({ key }: Opening): string {
    return key;
  }

  override createConnection(
    { open }: Opening,
    done?: (error: Error | null, socket: Socket) => void,
  ): undefined {
    open().then((socket) => done?.(null, socket), done as (error: Error) => void);
  }
}

const shared = new Connections({ keepAlive: true, timeout: 4_000 });

/** Resolves when the headers have arrived. The caller must read the answer to its end, or destroy it. */
export function send(url: URL, options: SendOptions = {}): Promise<IncomingMessage> {
  const { signal, silenceMilliseconds = 60_000, limitMilliseconds } = options;
  return new Promise((resolve, reject) => {
    signal?.throwIfAborted();
    const connecting = new AbortController();
    const sent = httpRequest({ ...describe(url, options, connecting.signal), timeout: silenceMilliseconds });
    let response: IncomingMessage | undefined;
    const fail = (error: Error): void => {
      reject(error);
      connecting.abort(error);
      (response ?? sent).destroy(error);
    };
    const abort = () => fail(signal?.reason);
    const giveUp = (why: string) => fail(new HttpError('ETIMEDOUT', why));
    const silent = () => giveUp(`silent for ${silenceMilliseconds / 1000} seconds`);
    const opening = setTimeout(silent, silenceMilliseconds);
    const limit =
      limitMilliseconds &&
      setTimeout(giveUp, limitMilliseconds, `no answer in ${limitMilliseconds / 1000} seconds`);
    signal?.addEventListener('abort', abort);
    sent.on('timeout', silent).once('socket', () => clearTimeout(opening));
    sent.once('response', (answer) => {
      response = answer.on('error', () => {});
      resolve(response);
    });
    sent.on('error', (error) => {
      // A server may close an idle connection just when it is used again.
      const wasStale = sent.reusedSocket && !response && /^(ECONNRESET|EPIPE)$/.test(codeOf(error));
      if (wasStale && !connecting.signal.aborted) resolve(send(url, { ...options, keepAlive: false }));
      else reject(error);
    });
    sent.once('close', () => {
      clearTimeout(opening);
      clearTimeout(limit);
      signal?.removeEventListener('abort', abort);
      // Node reports neither an answer nor an error if the server switches protocols.
      if (!response) reject(new Error('the server has closed the connection'));
    });
    sent.end(options.body);
  });
}

function describe(url: URL, options: SendOptions, signal: AbortSignal): Opening {
  if (!/^https?:$/.test(url.protocol)) throw new TypeError(`${url.protocol} is neither http: nor https:`);
  const { trust, address, body, method = body === undefined ? 'GET' : 'POST' } = options;
  const route = { trust, address, proxy: address ? null : proxyFor(url, options.environment) };
  const forwarder = url.protocol === 'http:' ? route.proxy : null;
  return {
    method,
    path: `${forwarder ? url.origin : ''}${url.pathname}${url.search}`,
    headers: {
      host: url.host,
      ...commonHeaders,
      ...loginHeader('authorization', url),
      ...(forwarder && loginHeader('proxy-authorization', forwarder)),
      ...options.headers,
    },
    agent: options.keepAlive ? shared : new Connections(),
    key: JSON.stringify([url.origin, route]),
    open: () => connect(url, { ...route, session: options.session }, signal),
  };
}
