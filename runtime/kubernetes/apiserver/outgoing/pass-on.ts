/**
 * Forwards a request to another server, and returns that server's answer to the client. Converts the request
 * and the answer between the API's types and the types of Node.js. Hop-by-hop headers, and headers that
 * identify the client, are left out. (k8s.io/apimachinery/pkg/util/proxy)
 */
import type { IncomingMessage } from 'node:http';
import type { Duplex, Readable } from 'node:stream';
import { protocolsWithoutToken } from '../authentication/bearer-token.ts';
import type { Headers, HttpAnswer, HttpRequest, Stream } from '../http/exchange.ts';
import { join } from '../http/upgrade.ts';
import type { Upgraded } from './send-request.ts';

/** The path including the query, as the client has sent them. */
export function pathWithQuery({ path, query, rawQuery = query.toString() }: HttpRequest): string {
  return rawQuery === '' ? path : `${path}?${rawQuery}`;
}

export async function bodyOf({
  method,
  openBody,
  readBody,
}: HttpRequest): Promise<Readable | Uint8Array | null> {
  // Do not look at the method: some servers expect a body even in a GET request.
  if (openBody !== undefined) return openBody();
  // A request from within this process has no stream: its body is already in memory.
  return method === 'GET' || method === 'HEAD' ? null : await readBody();
}

/** Hop-by-hop headers, which apply to a single connection. (RFC 9110, 7.6.1) */
const ofConnection: ReadonlySet<string> = new Set([
  'connection',
  'keep-alive',
  'proxy-authenticate',
  'proxy-authorization',
  'proxy-connection',
  'te',
  'trailer',
  'transfer-encoding',
  'upgrade',
  'http2-settings',
]);
const keptBack: ReadonlySet<string> = new Set([...ofConnection, 'host', 'expect', 'authorization', 'cookie']);
const keptBackPrefixes = [':', 'x-remote-', 'impersonate-', 'x-forwarded-', 'x-trivet-'];

/**
 * The request's headers for another server, without `Host`, as alternating names and values.
 * @param also lower-case names of headers to pass on although they are usually left out
 */
export function headersToPassOn(
  { rawHeaders, headers, upgrade }: HttpRequest,
  also: ReadonlySet<string> = new Set(),
): readonly string[] {
  const named = new Set(wordsOf(headers.connection));
  const isKeptBack = (name: string): boolean =>
    keptBack.has(name) || keptBackPrefixes.some((prefix) => name.startsWith(prefix));
  const pairs: string[] = [];
  for (let index = 0; index + 1 < rawHeaders.length; index += 2) {
    const [name = '', value = ''] = rawHeaders.slice(index, index + 2);
    const lower = name.toLowerCase();
    if (named.has(lower) || (isKeptBack(lower) && !also.has(lower))) continue;
    const offered = lower === protocolsHeader ? withoutToken(value) : value;
    if (offered !== '') pairs.push(name, offered);
  }
  return upgrade === undefined ? pairs : [...pairs, 'Connection', 'Upgrade', 'Upgrade', upgrade];
}

/**
 * The headers `X-Forwarded-…`, which tell the next server where the request came from. The values from
 * earlier proxies are kept, because another member of the cluster may have forwarded the request.
 */
export function forwardedHeaders(request: HttpRequest): readonly string[] {
  const { headers, remoteAddress } = request;
  const clients = [headers['x-forwarded-for'], remoteAddress].flat().filter((one) => one !== undefined);
  return [
    ...(clients.length === 0 ? [] : ['X-Forwarded-For', clients.join(', ')]),
    'X-Forwarded-Host',
    hostOf(request),
    'X-Forwarded-Proto',
    String(headers['x-forwarded-proto'] ?? 'https'),
  ];
}

/** The host that the client has asked for, by HTTP/1.1 or HTTP/2, or through a proxy. */
export function hostOf({ headers }: HttpRequest): string {
  return String(headers['x-forwarded-host'] ?? headers[':authority'] ?? headers.host ?? '');
}

const protocolsHeader = 'sec-websocket-protocol';

/** Removes the client's bearer token from the list of WebSocket protocols. Browsers send the token there. */
function withoutToken(protocols: string): string {
  return protocolsWithoutToken({ [protocolsHeader]: [protocols] }).join(', ');
}

function wordsOf(list: string | undefined): readonly string[] {
  return (list ?? '').split(',').map((word) => word.trim().toLowerCase());
}

export function toAnswer(received: IncomingMessage | Upgraded): HttpAnswer {
  if ('connection' in received && 'head' in received) return takenOver(received);
  return { code: received.statusCode ?? 502, headers: headersOf(received), body: streamOf(received) };
}

/** Connects the client with the other server. From here on, this server only passes on bytes. */
function takenOver({ head, connection }: Upgraded): HttpAnswer {
  return {
    code: head.statusCode ?? 101,
    body: [],
    takeOver: (client: Duplex) => join(client, connection),
    headers: { ...headersOf(head), connection: 'Upgrade', upgrade: String(head.headers.upgrade ?? '') },
  };
}

export function headersOf({ headers: received }: IncomingMessage): Headers {
  const named = new Set(wordsOf(received.connection));
  const headers: Record<string, string | readonly string[]> = {};
  for (const [name, value] of Object.entries(received)) {
    if (value === undefined || ofConnection.has(name) || named.has(name)) continue;
    headers[name] = value;
  }
  return headers;
}

/** Reads the answer no faster than the client accepts it. */
export function streamOf(response: Readable): Stream {
  return async (sink, signal) => {
    const leave = (): void => void response.destroy();
    signal.addEventListener('abort', leave, { once: true });
    if (signal.aborted) leave();
    try {
      for await (const piece of response) {
        const busy = sink(piece as Buffer);
        if (busy !== undefined) await busy;
      }
    } finally {
      signal.removeEventListener('abort', leave);
      response.destroy();
    }
  };
}
