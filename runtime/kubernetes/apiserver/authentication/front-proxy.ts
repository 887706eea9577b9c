/**
 * Reads the headers in which a proxy names the user of a request. Also writes these headers, because this
 * server is a proxy for extension servers. (k8s.io/apiserver/pkg/authentication/request/headerrequest) Pure.
 */

import { orNull } from '../../../base/or-null.ts';
import type { UserInfo } from '../../api/user.ts';
import { type Headers, toHeaderText } from './headers.ts';

export interface FrontProxyHeaders {
  readonly user: readonly string[];
  readonly group: readonly string[];
  readonly extraPrefix: readonly string[];
}

export const usualProxyHeaders: FrontProxyHeaders = {
  user: ['X-Remote-User'],
  group: ['X-Remote-Group'],
  extraPrefix: ['X-Remote-Extra-'],
};

/** Returns null if the headers name no user. The caller must check that the proxy is trusted. */
export function readProxyHeaders(headers: Headers, names: FrontProxyHeaders): UserInfo | null {
  const values = (name: string): readonly string[] =>
    (headers[name.toLowerCase()] ?? []).filter((value) => value !== '');
  const name = names.user.map((header) => headers[header.toLowerCase()]?.[0] ?? '').find((one) => one !== '');
  if (name === undefined) return null;
  const groups = names.group.flatMap(values);
  return { name, uid: '', groups, extra: readExtra(headers, names.extraPrefix) };
}

/**
 * The headers in which this server names the user to an extension server. The values are encoded, so that
 * Node.js can send them.
 */
export function writeProxyHeaders({ name, groups, extra }: UserInfo): readonly (readonly [string, string])[] {
  const headers = [
    ['X-Remote-User', name] as const,
    ...groups.map((group) => ['X-Remote-Group', group] as const),
    ...Object.entries(extra).flatMap(([key, values]) =>
      values.map((value) => [`X-Remote-Extra-${escapeKey(key)}`, value] as const),
    ),
  ];
  return headers.map(([header, value]) => [header, toHeaderText(value)] as const);
}

/**
 * Reads extra values from the headers that begin with one of the prefixes. The rest of a header's name is the
 * key, in lower case.
 */
export function readExtra(
  headers: Headers,
  prefixes: readonly string[],
): Readonly<Record<string, readonly string[]>> {
  const extra = new Map<string, readonly string[]>();
  for (const prefix of prefixes.map((one) => one.toLowerCase())) {
    for (const [header, values = []] of Object.entries(headers)) {
      if (!header.startsWith(prefix)) continue;
      const key = unescapeKey(header.slice(prefix.length));
      extra.set(key, [...(extra.get(key) ?? []), ...values]);
    }
  }
  return Object.fromEntries(extra);
}

/** Returns the key unchanged if it has an invalid escape. */
function unescapeKey(key: string): string {
  return orNull(() => decodeURIComponent(key)) ?? key;
}

/** Escapes the percent sign and all characters that are not allowed in a header name. */
function escapeKey(key: string): string {
  return [...Buffer.from(key)]
    .map((byte) => {
      const character = String.fromCharCode(byte);
      const isPlain = byte < 128 && /[!#$&'*+.^_`|~0-9A-Za-z-]/.test(character);
      return isPlain ? character : `%${byte.toString(16).toUpperCase().padStart(2, '0')}`;
    })
    .join('');
}
