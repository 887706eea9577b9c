/** Reports Secrets whose chain has held the key of a user's intermediate CA. Pure. */
import { hash, X509Certificate } from 'node:crypto';
import type { ApiObject } from '../../kubernetes/api/objects/object-bytes.ts';
import { keyOf } from '../../kubernetes/client/object-ref.ts';
import { pairIn, readSecret } from './tls-secret.ts';

/** Names the key that a repaired Secret has held, so that the warning lasts until the CA has another key. */
export const exposedAnnotation = 'trivet/exposed-ca-key';

/** False for a user's own Secret. */
export function hasKeyInChain(secret: ApiObject): boolean {
  return pairIn(secret).chain.includes('PRIVATE KEY-----') && readSecret(secret).owner === 'addon';
}

/** Returns a sentence if one of the Secrets has held the key that the CA still uses. */
export function describeExposure(authority: ApiObject, secrets: readonly ApiObject[]): string | null {
  const id = keyIdOf(pairIn(authority).chain);
  const found = secrets.find((secret) => (secret.metadata.annotations?.[exposedAnnotation] ?? '') === id);
  return found
    ? `Its private key was readable in the Secret ${keyOf(found)}, so it may be known to others.`
    : null;
}

export function keyIdOf(certificate: string): string {
  try {
    return hash('sha256', new X509Certificate(certificate).publicKey.export({ format: 'der', type: 'spki' }));
  } catch {
    return 'unknown';
  }
}
