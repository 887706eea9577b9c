/** Checks the header fields of a request, and joins repeated ones as Node.js does. (RFC 9113, 8.2 and 8.3) */
import type { IncomingHttpHeaders } from 'node:http';
import { connectionHeaders, type Field } from './hpack/field.ts';

export interface RequestHead {
  readonly method: string;
  /** The path with its query. Empty for CONNECT. */
  readonly target: string;
  /** With the pseudo-headers, such as `:authority`. */
  readonly headers: IncomingHttpHeaders;
  /** Alternating names and values. */
  readonly rawHeaders: readonly string[];
  readonly contentLength: number | null;
}

/** Stands for headers that exceed the limits. */
export const unreadHead: RequestHead = {
  method: '',
  target: '',
  headers: {},
  rawHeaders: [],
  contentLength: null,
};

const pseudoHeaders: ReadonlySet<string> = new Set([':method', ':scheme', ':authority', ':path']);
/** These headers are not lists. If one is repeated, its first value counts, as in Go and over HTTP/1.1. */
const singleHeaders: ReadonlySet<string> = new Set([
  'authorization',
  'content-type',
  'host',
  'if-modified-since',
  'if-unmodified-since',
  'proxy-authorization',
  'referer',
  'user-agent',
]);
const methodPattern = /^[!#$%&'*+\-.^_`|~0-9A-Za-z]+$/;
const pathPattern = /^\/[^\t ]*$/;
const lengthPattern = /^\d{1,15}$/;

/** Returns null if the request is malformed. */
export function readHead(fields: readonly Field[]): RequestHead | null {
  const headers: Record<string, string | undefined> = Object.create(null);
  const rawHeaders: string[] = [];
  let hasRegular = false;
  for (const { name, value, isValid } of fields) {
    if (!isValid) return null;
    const earlier = headers[name];
    if (name.startsWith(':')) {
      if (hasRegular || earlier !== undefined || !pseudoHeaders.has(name)) return null;
    } else {
      if (connectionHeaders.has(name) || (name === 'te' && value.toLowerCase() !== 'trailers')) return null;
      hasRegular = true;
    }
    headers[name] = earlier === undefined ? value : joined(name, earlier, value);
    rawHeaders.push(name, value);
  }
  const { ':method': method = '', ':path': target = '', 'content-length': length } = headers;
  if (!methodPattern.test(method) || !hasValidTarget(method, headers)) return null;
  if (length !== undefined && !lengthPattern.test(length)) return null;
  return { method, target, headers, rawHeaders, contentLength: length === undefined ? null : Number(length) };
}

/** Trailers are not used, but they too must be valid. (RFC 9113, 8.1) */
export function areValidTrailers(fields: readonly Field[]): boolean {
  return fields.every(({ name, isValid }) => isValid && !name.startsWith(':'));
}

function joined(name: string, earlier: string, value: string): string {
  if (singleHeaders.has(name)) return earlier;
  return `${earlier}${name === 'cookie' ? ';' : ','} ${value}`;
}

function hasValidTarget(method: string, headers: Readonly<Record<string, string | undefined>>): boolean {
  const { ':scheme': scheme, ':authority': authority, ':path': path } = headers;
  if (method === 'CONNECT') return authority !== undefined && scheme === undefined && path === undefined;
  if (scheme !== 'https' && scheme !== 'http') return false;
  return path === '*' ? method === 'OPTIONS' : pathPattern.test(path ?? '');
}
