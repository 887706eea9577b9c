/** Reads passwords and clients' CAs from Secrets. Throws `RouteError`, which never quotes them. Pure. */
import { hash, X509Certificate } from 'node:crypto';
import type { ObjectLike } from '../../../kubernetes/api/objects/object-bytes.ts';
import type { Secret } from '../../../kubernetes/api/schemas/generated/types/api-core-v1.ts';
import type { ClientCheck, PasswordFilter } from './access.ts';
import { type Objects, orNull } from './objects.ts';
import { RouteError } from './values.ts';

/** The hashes whose check takes well below a second. HAProxy's watchdog ends a thread that blocks longer. */
const hashForms = [
  /^\$(apr1|1)\$[\w./]{1,8}\$[\w./]{22}$/,
  /^\$2[aby]\$(0[4-9]|1[0-2])\$[\w./]{53}$/,
  /^\$[56]\$(rounds=\d{4,5}\$)?[\w./]{1,16}\$[\w./]{43,86}$/,
  /^\{SHA\}[\w+/]{27}=$/,
  /^[a-zA-Z0-9./]{13}$/,
];
/** HAProxy tries each hash at every reload. The limit is in rounds of bcrypt, and takes about two seconds. */
const maxWork = 32 * 2 ** 10;
const maxHashCharacters = 256;

/** Returns the entries that this file may read, so that the others take no memory. */
export function authEntries(secret: ObjectLike<Secret>): Record<string, string> {
  return Object.fromEntries(
    Object.entries(secret.data ?? {}).filter(
      ([name, value]) => ['auth', 'ca.crt', 'ca.crl'].includes(name) || value.length <= maxHashCharacters,
    ),
  );
}

export function findUsers(objects: Objects, key: string, isMap: boolean): PasswordFilter['users'] {
  const data = dataOf(objects, key);
  const lines = isMap ? [...data].map((entry) => entry.join(':')) : (data.get('auth') ?? '').split('\n');
  const users = new Map<string, string>();
  for (const [index, line] of lines.map((one) => one.trim()).entries()) {
    if (line === '' || line.startsWith('#')) continue;
    const [name = '', stored = ''] = line.split(':');
    const hashed = stored.replace(/^\{PLAIN\}(.+)/, (_, plain) => `{SHA}${hash('sha1', plain, 'base64')}`);
    if (!/^\P{Cc}{1,255}$/u.test(name) || !hashForms.some((form) => form.test(hashed)))
      throw invalid(key, `has an unknown or too slow hash in entry ${index + 1}; make it with "htpasswd -B"`);
    if (!users.has(name)) users.set(name, hashed);
  }
  if (users.size === 0) throw invalid(key, 'has no users; put a file of "htpasswd -B" under its key auth');
  if ([...users.values()].reduce((sum, one) => sum + workOf(one), 0) > maxWork)
    throw invalid(key, 'has too many slow hashes; make them with "htpasswd -B -C 5", or use auth-url');
  return [...users];
}

function workOf(hashed: string): number {
  if (hashed.startsWith('$2')) return 2 ** Number(hashed.slice(4, 6));
  return /^\$[56]/.test(hashed) ? Number(/rounds=(\d+)/.exec(hashed)?.[1] ?? 5000) / 100 : 4;
}

export function findAuthorities(objects: Objects, key: string): Pick<ClientCheck, 'authorities' | 'revoked'> {
  const data = dataOf(objects, key);
  const blocksOf = (name: string, label: string) =>
    data.get(name)?.match(new RegExp(`-----BEGIN ${label}-----[^-]+-----END ${label}-----`, 'g')) ?? [];
  const authorities = orNull(() =>
    blocksOf('ca.crt', 'CERTIFICATE')
      .map((block) => new X509Certificate(block))
      .join(''),
  );
  if (!authorities) throw invalid(key, "has no certificate in PEM under ca.crt; add the clients' CA");
  const revoked = blocksOf('ca.crl', 'X509 CRL').join('\n');
  if (data.get('ca.crl') && !revoked)
    throw invalid(key, 'has no revocation list in PEM under ca.crl; convert it with "openssl crl"');
  return { authorities, revoked };
}

function dataOf(objects: Objects, key: string): ReadonlyMap<string, string> {
  const secret = objects.authSecret(key);
  if (secret === null) throw invalid(key, 'does not exist; create it, or correct the name');
  return new Map(
    Object.entries(secret.data ?? {}).map(([name, value]) => [name, Buffer.from(value, 'base64').toString()]),
  );
}

function invalid(key: string, why: string): RouteError {
  return new RouteError('InvalidAuthSecret', `the Secret ${key} ${why}`);
}
