/**
 * Signed tokens: JWS in compact form with a JSON object as payload (RFC 7515, RFC 7519). The key determines
 * the algorithm, and a token that names another algorithm is refused. This prevents attacks with the
 * algorithm `none`, or with a public key used as a shared secret.
 */
import { type KeyObject, sign, verify } from 'node:crypto';
import { orNull } from '../../../base/or-null.ts';
import { isObject } from '../../api/schemas/protobuf/json-value.ts';

export type SigningAlgorithm = 'RS256' | 'ES256' | 'ES384' | 'ES512';

/** A parsed token whose signature has not been checked. */
export interface UnverifiedToken {
  readonly algorithm: string;
  /** '' if the token names no key. */
  readonly keyId: string;
  readonly claims: Claims;
  readonly signedText: string;
  readonly signature: Buffer;
}

export type Claims = Readonly<Record<string, unknown>>;

/**
 * Limit on a token's length in characters. Longer tokens are refused without parsing. Even a token with
 * hundreds of groups is much shorter.
 */
const maxTokenLength = 64 * 1024;

const base64url = /^[A-Za-z0-9_-]+$/;

/** Returns null if the text is not a token, is too long, or has the header field `crit`. */
export function readToken(token: string): UnverifiedToken | null {
  if (token.length > maxTokenLength) return null;
  const parts = token.split('.');
  if (parts.length !== 3 || !parts.every((part) => base64url.test(part))) return null;
  const [head, body, signature] = parts as [string, string, string];
  const header = readObject(head);
  const claims = readObject(body);
  // `crit` lists header extensions that a reader must support. This server supports no extensions, so it
  // refuses the token.
  if (header === null || claims === null || Object.hasOwn(header, 'crit')) return null;
  const { alg, kid } = header;
  return {
    algorithm: typeof alg === 'string' ? alg : '',
    keyId: typeof kid === 'string' ? kid : '',
    claims,
    signedText: `${head}.${body}`,
    signature: Buffer.from(signature, 'base64url'),
  };
}

export function hasSignatureOf(token: UnverifiedToken, key: KeyObject): boolean {
  const algorithm = algorithmOf(key);
  if (algorithm === null || token.algorithm !== algorithm) return false;
  return verify(hashes[algorithm], Buffer.from(token.signedText), keyInput(key), token.signature);
}

/** Signs a token. Callers pass the claims in alphabetical order, as Kubernetes writes them. */
export function signToken(claims: Claims, key: KeyObject, keyId: string): string {
  const algorithm = algorithmOf(key);
  if (algorithm === null)
    throw new Error('This key cannot sign tokens: use an RSA key, or a P-256, P-384 or P-521 curve');
  const encode = (value: object): string => Buffer.from(JSON.stringify(value)).toString('base64url');
  const text = `${encode({ alg: algorithm, kid: keyId })}.${encode(claims)}`;
  return `${text}.${sign(hashes[algorithm], Buffer.from(text), keyInput(key)).toString('base64url')}`;
}

const hashes = { RS256: 'sha256', ES256: 'sha256', ES384: 'sha384', ES512: 'sha512' } as const;
const curves: Readonly<Record<string, SigningAlgorithm>> = {
  prime256v1: 'ES256',
  secp384r1: 'ES384',
  secp521r1: 'ES512',
};

/** Returns null if this server does not support the key's type or curve. */
export function algorithmOf(key: KeyObject): SigningAlgorithm | null {
  if (key.asymmetricKeyType === 'rsa') return 'RS256';
  if (key.asymmetricKeyType !== 'ec') return null;
  return curves[key.asymmetricKeyDetails?.namedCurve ?? ''] ?? null;
}

/** Tokens contain ECDSA signatures as two numbers side by side, not in ASN.1. */
function keyInput(key: KeyObject): { readonly key: KeyObject; readonly dsaEncoding: 'ieee-p1363' } {
  return { key, dsaEncoding: 'ieee-p1363' };
}

function readObject(part: string): Claims | null {
  const value: unknown = orNull(() => JSON.parse(Buffer.from(part, 'base64url').toString()));
  return isObject(value) ? value : null;
}
