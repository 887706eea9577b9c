/** Sends a request to another server, and returns its answer as soon as the headers have arrived. */
import type http from 'node:http';
import type { IncomingMessage } from 'node:http';
import type https from 'node:https';
import type { Duplex, Readable } from 'node:stream';
import { httpRequest, httpsRequest } from '../../../base/host/http.ts';
import { clearTimeout, setTimeout } from '../../../base/host/time.ts';
import { dropNodeAdvice } from '../../../base/http/trust.ts';

export interface OutgoingRequest {
  readonly method: string;
  /** The path including the query. */
  readonly path: string;
  /** All headers, including `Host`, as alternating names and values. A name can occur several times. */
  readonly headers: readonly string[];
  readonly body?: Readable | Uint8Array | null;
  readonly signal: AbortSignal;
}

/** The server to connect to. The connection uses TLS, unless `protocol` is `http:`. */
export type Destination = https.RequestOptions;

/**
 * The maximum time for opening a connection, as in kube-apiserver. Without this limit, the client would wait
 * for minutes if an address never answers.
 */
export const connectMilliseconds = 30_000;

export interface Upgraded {
  readonly head: IncomingMessage;
  readonly connection: Duplex;
}

/** Rejects if no answer arrives. */
export function sendRequest(
  { method, path, headers, body = null, signal }: OutgoingRequest,
  to: Destination,
): Promise<IncomingMessage> {
  return new Promise((resolve, reject) => {
    const request = open(to, { method, path, signal }, headers);
    // Keep the listeners after the response has begun: without them, a later error would end the process.
    request.on('error', (error) => reject(dropNodeAdvice(error)));
    request.once('response', (response) => resolve(response.on('error', () => {})));
    // The server may respond before it has read the whole body. If it then closes the connection, the
    // listener above ignores the error.
    if (body === null) request.end();
    else if (body instanceof Uint8Array) request.end(body);
    else {
      // For some methods, such as DELETE, Node.js does not send the body in chunks by itself. A server
      // ignores the body if the request declares neither chunks nor a length.
      if (!request.hasHeader('content-length')) request.setHeader('transfer-encoding', 'chunked');
      body.once('error', (error) => request.destroy(error)).pipe(request);
    }
  });
}

/**
 * Requests an upgrade to another protocol. Resolves with the upgraded connection, or with the answer if the
 * server refuses the upgrade. Rejects if no answer arrives.
 */
export function sendUpgrade(
  { method, path, headers, signal }: OutgoingRequest,
  to: Destination,
): Promise<Upgraded | IncomingMessage> {
  return new Promise((resolve, reject) => {
    // The signal must not end an upgraded connection, so it is not passed to `open`. Such a connection stays
    // open until one side closes it.
    const request = open(to, { method, path }, headers);
    const stop = (): void => void request.destroy(signal.reason as Error);
    signal.addEventListener('abort', stop, { once: true });
    if (signal.aborted) stop();
    request.on('error', (error) => reject(dropNodeAdvice(error)));
    request.once('response', (response) => resolve(response.on('error', () => {})));
    request.once('upgrade', (head, connection, first) => {
      signal.removeEventListener('abort', stop);
      // Ignore errors until a client uses the connection. Without a listener, an error would end the process.
      connection.on('error', () => {});
      if (first.length > 0) connection.unshift(first);
      resolve({ head, connection });
    });
    request.end();
  });
}

function open(
  to: Destination,
  request: Pick<http.RequestOptions, 'method' | 'path' | 'signal'>,
  headers: readonly string[],
): http.ClientRequest {
  const start = to.protocol === 'http:' ? httpRequest : httpsRequest;
  const opened = start({ ...to, ...request, setHost: false });
  for (const [name, values] of grouped(headers)) opened.setHeader(name, values);
  opened.once('socket', (socket) => {
    // A connection from the pool is open already.
    if (!socket.connecting) return;
    const late = new Error(`no connection within ${connectMilliseconds / 1000} s`);
    const timer = setTimeout(() => opened.destroy(late), connectMilliseconds);
    socket.once(to.protocol === 'http:' ? 'connect' : 'secureConnect', () => clearTimeout(timer));
    socket.once('close', () => clearTimeout(timer));
  });
  return opened;
}

/** Groups the values by name, regardless of upper and lower case. The first spelling of a name is kept. */
function grouped(headers: readonly string[]): Iterable<readonly [string, readonly string[]]> {
  const all = new Map<string, readonly [string, string[]]>();
  for (let at = 0; at + 1 < headers.length; at += 2) {
    const [name = '', value = ''] = headers.slice(at, at + 2);
    const known = all.get(name.toLowerCase());
    if (known === undefined) all.set(name.toLowerCase(), [name, [value]]);
    else known[1].push(value);
  }
  return all.values();
}
