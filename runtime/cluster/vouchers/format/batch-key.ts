/**
 * Ed25519 keys as short texts: a batch's public key in the form used in configurations, and the keys inside
 * vouchers.
 */
import { createHash, createPrivateKey, createPublicKey, type KeyObject } from 'node:crypto';

/** `k1.` and 32 bytes in base64url, without padding. */
const batchKeyPattern = /^k1\.([A-Za-z0-9_-]{43})$/;
/** The bytes before the 32 bytes of the key, in PKCS #8 (RFC 8410, section 7) and SPKI (section 4). */
const privatePrefix = Buffer.from('302e020100300506032b657004220420', 'hex');
const publicPrefix = Buffer.from('302a300506032b6570032100', 'hex');

/** @param key an Ed25519 key, private or public. */
export function formatBatchKey(key: KeyObject): string {
  return `k1.${rawPublicKey(key).toString('base64url')}`;
}

/** null if the text is not a batch's public key. */
export function parseBatchKey(text: string): KeyObject | null {
  const bytes = exactBase64(batchKeyPattern.exec(text)?.[1] ?? '', 32);
  return bytes === null ? null : publicKeyOf(bytes);
}

/** The fingerprint that people compare: the first 32 hexadecimal digits of the key's SHA-256. */
export function fingerprintOfKey(text: string): string {
  return fingerprintOf(Buffer.from(text.replace(/^k1\./, ''), 'base64url'));
}

export function fingerprintOf(rawKey: Uint8Array): string {
  return createHash('sha256').update(rawKey).digest('hex').slice(0, 32);
}

export function publicKeyOf(raw: Uint8Array): KeyObject {
  return createPublicKey({ key: Buffer.concat([publicPrefix, raw]), format: 'der', type: 'spki' });
}

export function privateKeyOf(seed: Uint8Array): KeyObject {
  return createPrivateKey({ key: Buffer.concat([privatePrefix, seed]), format: 'der', type: 'pkcs8' });
}

/** @param key a private or public key. */
export function rawPublicKey(key: KeyObject): Buffer {
  const publicKey = key.type === 'private' ? createPublicKey(key) : key;
  return publicKey.export({ format: 'der', type: 'spki' }).subarray(publicPrefix.length);
}

export function seedOf(privateKey: KeyObject): Buffer {
  return privateKey.export({ format: 'der', type: 'pkcs8' }).subarray(privatePrefix.length);
}

/**
 * Decodes base64url. The result must have `length` bytes, or at least one byte if `length` is null. Returns
 * null otherwise. Also returns null if the encoding is not canonical, so that two different texts never
 * decode to the same bytes.
 */
export function exactBase64(text: string, length: number | null): Buffer | null {
  const bytes = Buffer.from(text, 'base64url');
  if (bytes.toString('base64url') !== text || bytes.length === 0) return null;
  return length === null || bytes.length === length ? bytes : null;
}
