/**
 * One-time tokens for enrolment. A token contains its id, a secret of 128 bits, and a hash of the cluster's
 * CA. The TLS handshake proves knowledge of the secret without sending the secret. With the hash, the machine
 * that enrols can check that it has reached the right cluster.
 */
import { createHash, hkdfSync, X509Certificate } from 'node:crypto';
import { randomBytes } from '../base/host/random.ts';
import type { SecretKeys } from './secret.ts';

export interface Token {
  /** 8 hexadecimal digits; not secret. */
  readonly id: string;
  /** 32 hexadecimal digits. */
  readonly secret: string;
  /** The first 32 hexadecimal digits of the SHA-256 of the CA's certificate (DER). */
  readonly caHash: string;
}

export const tokenIdPattern = /^[0-9a-f]{8}$/;
const tokenPattern = /^t1-([0-9a-f]{8})-([0-9a-f]{32})-([0-9a-f]{32})$/;
const identityPrefix = 'trivet-token/';

/** @param caCertificate in PEM */
export function createToken(caCertificate: string): Token {
  return {
    id: randomBytes(4).toString('hex'),
    secret: randomBytes(16).toString('hex'),
    caHash: caHashOf(caCertificate),
  };
}

export function formatToken({ id, secret, caHash }: Token): string {
  return `t1-${id}-${secret}-${caHash}`;
}

/** Returns null if the text is not a token. */
export function parseToken(text: string): Token | null {
  const [, id, secret, caHash] = tokenPattern.exec(text) ?? [];
  return id !== undefined && secret !== undefined && caHash !== undefined ? { id, secret, caHash } : null;
}

export function caHashOf(caCertificate: string): string {
  const { raw } = new X509Certificate(caCertificate);
  return createHash('sha256').update(raw).digest('hex').slice(0, 32);
}

/**
 * The pre-shared key with which both sides of an enrolment prove that they know the token. Scrypt is not
 * needed, because 128 random bits cannot be guessed.
 */
export function tokenKeys({ id, secret }: Pick<Token, 'id' | 'secret'>): SecretKeys {
  const key = hkdfSync('sha256', Buffer.from(secret, 'hex'), '', 'trivet token psk v1', 32);
  return { preSharedKey: Buffer.from(key), identity: identityPrefix + id };
}

/** The id of the token that a pre-shared key's identity names; null for the enrolment secret. */
export function tokenIdOf(identity: string): string | null {
  const id = identity.startsWith(identityPrefix) ? identity.slice(identityPrefix.length) : '';
  return tokenIdPattern.test(id) ? id : null;
}
