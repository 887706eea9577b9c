/** The keys with which an image is signed, and signatures of files. */
import { createHash, createPublicKey, type KeyObject, sign, verify, type X509Certificate } from 'node:crypto';
import type { SecureBootKeys } from './enrolment.ts';

/** Everybody knows the development keys. An operator's keys are secret. */
export type KeyKind = 'development' | 'operator';

export interface ImageKeys {
  readonly kind: KeyKind;
  readonly secureBoot: SecureBootKeys;
  /** An Ed25519 key that signs SHA256SUMS and updates. */
  readonly filePrivateKey: KeyObject;
  /** The public half of `filePrivateKey`, as it is stored in the image. */
  readonly publicKeyPem: string;
  /** Encrypts updates. The development keys have none, because everybody would know it. */
  readonly updateKey?: string | undefined;
}

/** Returns the raw Ed25519 signature, 64 bytes. */
export function signFile(keys: Pick<ImageKeys, 'filePrivateKey'>, bytes: Uint8Array): Uint8Array {
  return sign(null, bytes, keys.filePrivateKey);
}

export function isSignedBy(publicKeyPem: string, bytes: Uint8Array, signature: Uint8Array): boolean {
  return verify(null, bytes, createPublicKey(publicKeyPem), signature);
}

export function publicKeyPemOf(privateKey: KeyObject): string {
  return createPublicKey(privateKey).export({ type: 'spki', format: 'pem' }).toString();
}

/**
 * Returns the SHA-256 of a certificate or a public key (of its DER), in the format of
 * `openssl x509 -fingerprint`: `AB:CD:…`.
 * @param key a certificate, or a public key in PEM
 */
export function fingerprintOf(key: X509Certificate | string): string {
  const bytes =
    typeof key === 'string' ? createPublicKey(key).export({ type: 'spki', format: 'der' }) : key.raw;
  return createHash('sha256').update(bytes).digest('hex').toUpperCase().match(/../g)!.join(':');
}
