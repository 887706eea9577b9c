/** Sends the HTTP requests of the registry client, through the user's proxy. */

import http, { type IncomingMessage } from 'node:http';
import https from 'node:https';
import { getCACertificates } from 'node:tls';
import { version } from '../../../base/version.ts';
import { agentForUrl } from '../../apiserver/outgoing/proxy-agent.ts';
import { RegistryError } from './errors.ts';

export interface Connection {
  /** Authorities in PEM, besides those of this machine. */
  readonly certificates: readonly string[];
  readonly environment: NodeJS.ProcessEnv;
  readonly signal?: AbortSignal;
}

export interface Answer {
  /** The address after all redirects. */
  readonly url: URL;
  readonly response: IncomingMessage;
}

type Headers = Readonly<Record<string, string>>;

const silenceMilliseconds = 30_000;
const maxRedirects = 8;
const maxDocumentBytes = 2 ** 22;

/** Follows redirects. Only the first origin gets `authorization`, because layers often come from a CDN. */
export async function get(connection: Connection, first: URL, headers: Headers): Promise<Answer> {
  const { authorization: _, ...harmless } = headers;
  let url: URL | null = first;
  for (let count = 0; count <= maxRedirects && url !== null && isAsSafe(url, first); count += 1) {
    const response = await send(connection, url, url.origin === first.origin ? headers : harmless);
    const {
      statusCode = 0,
      headers: { location },
    } = response;
    if (statusCode < 300 || statusCode > 399 || location === undefined) return { url, response };
    response.destroy();
    url = URL.parse(location, url.href);
  }
  throw new RegistryError(
    `${first.host} redirects in a circle, or to an address without TLS: correct the registry’s settings.`,
  );
}

/** A server with TLS may refer only to servers with TLS. */
export function isAsSafe(next: URL, first: URL): boolean {
  return next.protocol === 'https:' || next.protocol === first.protocol;
}

export function send(
  { certificates, environment, signal }: Connection,
  url: URL,
  headers: Headers,
  body?: string,
  method = body === undefined ? 'GET' : 'POST',
): Promise<IncomingMessage> {
  const proxies = ['HTTPS_PROXY', 'HTTP_PROXY', 'NO_PROXY'].map((name) => [
    name,
    environment[name] || environment[name.toLowerCase()],
  ]);
  const isSecure = url.protocol === 'https:';
  return new Promise((resolve, reject) => {
    const options = {
      method,
      headers: { 'user-agent': `trivet/${version}`, ...headers },
      agent: agentForUrl(url, Object.fromEntries(proxies)),
      signal,
      timeout: silenceMilliseconds,
      ...(isSecure && {
        ca: [...new Set([...certificates, ...getCACertificates('default'), ...getCACertificates('system')])],
      }),
    };
    const request = (isSecure ? https : http).request(url, options, resolve);
    request.on('timeout', () =>
      request.destroy(Object.assign(new Error('no answer'), { code: 'ETIMEDOUT' })),
    );
    request.on('error', reject).end(body);
  });
}

export async function readAnswer(response: IncomingMessage): Promise<Buffer> {
  const pieces: Buffer[] = [];
  let sizeBytes = 0;
  for await (const piece of response as AsyncIterable<Buffer>) {
    sizeBytes += piece.length;
    if (sizeBytes > maxDocumentBytes) throw notARegistry();
    pieces.push(piece);
  }
  return Buffer.concat(pieces);
}

export function notARegistry(): RegistryError {
  return new RegistryError(
    'the answer is not that of a registry: check the host, and whether a proxy or a login page answers instead.',
  );
}
