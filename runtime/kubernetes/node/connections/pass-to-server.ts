/**
 * Forwards a request to a server in a pod or on this machine, and returns the server's answer to the client.
 * The client's credentials are not forwarded. (k8s.io/apimachinery/pkg/util/proxy/upgradeaware.go)
 */
import { once } from 'node:events';
import type { IncomingMessage } from 'node:http';
import { type Duplex, pipeline, type Readable, Transform } from 'node:stream';
import zlib from 'node:zlib';
import { connect as connectSocket } from '../../../base/host/sockets.ts';
import { clearTimeout, setTimeout } from '../../../base/host/time.ts';
import { connectTls } from '../../../base/host/tls.ts';
import { messageOf } from '../../../base/message-of.ts';
import { ApiError } from '../../api/status.ts';
import type { HttpAnswer, HttpRequest } from '../../apiserver/http/exchange.ts';
import {
  bodyOf,
  forwardedHeaders,
  headersToPassOn,
  hostOf,
  streamOf,
  toAnswer,
} from '../../apiserver/outgoing/pass-on.ts';
import { connectMilliseconds, sendRequest, sendUpgrade } from '../../apiserver/outgoing/send-request.ts';
import { HtmlLinks, type ProxiedLocation, proxiedLink } from './proxied-links.ts';

/** Opens a TCP connection. Rejects if nothing answers. */
export type Dial = (host: string, port: number, signal: AbortSignal) => Promise<Duplex>;

export interface Server {
  readonly scheme: 'http' | 'https';
  readonly host: string;
  readonly port: number;
  /** The server's name for error messages, such as `pod web`. */
  readonly name: string;
}

export interface ProxiedPath {
  /** The path of the proxy, without a slash at its end. */
  readonly prefix: string;
  /** The path for the server, exactly as the client sent it. Either empty, or begins with a slash. */
  readonly rest: string;
}

/**
 * This proxy forwards these headers, unlike the API server's other proxies, because a website in a pod may
 * need its cookies.
 */
const forServers: ReadonlySet<string> = new Set(['cookie']);

/** @throws ApiError (503) if the server does not answer */
export async function passToServer(
  request: HttpRequest,
  { prefix, rest }: ProxiedPath,
  server: Server,
  dial: Dial = dialTcp,
): Promise<HttpAnswer> {
  const { method, signal, upgrade, query, rawQuery = query.toString() } = request;
  const connection = await connect(server, dial, signal);
  const address = `${server.host.includes(':') ? `[${server.host}]` : server.host}:${server.port}`;
  const host = hostOf(request);
  const outgoing = {
    method,
    path: escaped(`${rest === '' ? '/' : rest}${rawQuery === '' ? '' : `?${rawQuery}`}`),
    headers: [
      'Host',
      host === '' ? address : host,
      ...headersToPassOn(request, forServers),
      ...forwardedHeaders(request),
      'X-Forwarded-Uri',
      escaped(`${prefix}${rest}`),
    ],
    signal,
  };
  const to = { protocol: 'http:', createConnection: () => connection };
  try {
    if (upgrade !== undefined) return toAnswer(await sendUpgrade(outgoing, to));
    const response = await sendRequest({ ...outgoing, body: await bodyOf(request) }, to);
    return withProxiedLinks(request, response, { prefix, hosts: [host, address, server.host] });
  } catch (error) {
    connection.destroy();
    if (error instanceof ApiError && error.reason === 'TooManyRequests') throw error;
    const other = server.scheme === 'http' ? 'https' : 'http';
    throw unreachable(server, error, `if it speaks ${other.toUpperCase()}, ask for ${other}:NAME:PORT`);
  }
}

/** @throws ApiError (503) */
async function connect(server: Server, dial: Dial, signal: AbortSignal): Promise<Duplex> {
  const { scheme, host, port, name } = server;
  const plain = await dial(host, port, signal).catch((error: unknown) => {
    const { code } = error as NodeJS.ErrnoException;
    const instead =
      code === 'ECONNREFUSED'
        ? `nothing listens at port ${port} of ${name}, so name the port of its server`
        : `check that ${name} runs, and that its server listens at port ${port}`;
    throw unreachable(server, error, instead);
  });
  if (scheme === 'http') return plain;
  // Like upstream, do not check the certificate, because pods rarely have one for their address.
  const secured = connectTls({ socket: plain, rejectUnauthorized: false });
  try {
    // A server that never answers must not keep the connection after the client has left.
    await once(
      secured.on('error', () => {}),
      'secureConnect',
      { signal },
    );
    return secured;
  } catch (error) {
    plain.destroy();
    throw unreachable(server, error, 'if it speaks HTTP, ask for http:NAME:PORT');
  }
}

function unreachable({ name, port }: Server, error: unknown, instead: string): ApiError {
  const why = `error trying to reach service: port ${port} of ${name}: ${messageOf(error)}: ${instead}`;
  return new ApiError('ServiceUnavailable', why);
}

/** Percent-encodes characters that Node.js refuses to send in a path. Clients with HTTP/2 can send them. */
function escaped(path: string): string {
  return path.replace(/[^\x21-\x7e]/g, (character) => {
    const code = character.charCodeAt(0);
    return code > 0xff ? encodeURIComponent(character) : `%${code.toString(16).padStart(2, '0')}`;
  });
}

const dialTcp: Dial = (host, port, signal) =>
  new Promise((resolve, reject) => {
    const socket = connectSocket({ host, port });
    const stop = (error: Error): void => void socket.destroy(error);
    const late = new Error(`no connection within ${connectMilliseconds / 1000} s`);
    const timer = setTimeout(stop, connectMilliseconds, late);
    const leave = (): void => stop(new Error('the client is gone'));
    signal.addEventListener('abort', leave, { once: true });
    const settle = (): void => {
      clearTimeout(timer);
      signal.removeEventListener('abort', leave);
    };
    socket.once('connect', () => {
      settle();
      resolve(socket);
    });
    socket.on('error', (error) => {
      settle();
      reject(error);
    });
    if (signal.aborted) leave();
  });

/**
 * These headers are removed from the server's answers. Otherwise, a third-party website could use the
 * credentials in its visitor's browser to read these answers.
 */
const crossOrigin = [
  'access-control-allow-credentials',
  'access-control-allow-headers',
  'access-control-allow-methods',
  'access-control-allow-origin',
];

function withProxiedLinks(
  { method, hold }: HttpRequest,
  response: IncomingMessage,
  location: ProxiedLocation,
): HttpAnswer {
  const answer = toAnswer(response);
  const headers = { ...answer.headers };
  for (const name of crossOrigin) delete headers[name];
  if (typeof headers.location === 'string') headers.location = proxiedLink(headers.location, location);
  const encoding = String(headers['content-encoding'] ?? '').toLowerCase();
  const decode = Object.hasOwn(decoders, encoding) ? decoders[encoding] : undefined;
  const isPage = /^text\/html\s*(;|$)/i.test(String(headers['content-type'] ?? ''));
  if (!isPage || decode === undefined) return { ...answer, headers };
  // The rewritten page has another length, and is sent uncompressed.
  delete headers['content-length'];
  delete headers['content-encoding'];
  const hasBody = method !== 'HEAD' && response.statusCode !== 204 && response.statusCode !== 304;
  if (hasBody) hold?.(encoding === 'br' ? brotliBytes : rewritingBytes);
  return hasBody
    ? { ...answer, headers, body: streamOf(rewritten(response, decode(), location)) }
    : { ...answer, headers };
}

/** The memory for rewriting a page. With Brotli, the server chooses a window of up to 16 MiB. */
const rewritingBytes = 256 * 1024;
const brotliBytes = 16 * 1024 * 1024 + rewritingBytes;

/** The decoders by `Content-Encoding`. Pages with other encodings are forwarded unchanged. */
const decoders: Readonly<Record<string, (() => Transform | null) | undefined>> = {
  '': () => null,
  identity: () => null,
  gzip: () => zlib.createGunzip(),
  deflate: () => zlib.createInflate(),
  br: () => zlib.createBrotliDecompress(),
};

function rewritten(
  response: IncomingMessage,
  decoder: Transform | null,
  location: ProxiedLocation,
): Readable {
  const links = new HtmlLinks(location);
  const rewriter = new Transform({
    transform: (piece: Buffer, _encoding, done) => done(null, links.write(piece)),
    flush: (done) => done(null, links.flush()),
  });
  // Ignore errors here: `pipeline` also destroys `rewriter` with them, and `streamOf` then tells the client.
  const ignore = (): void => {};
  return decoder === null
    ? pipeline(response, rewriter, ignore)
    : pipeline(response, decoder, rewriter, ignore);
}
