/**
 * Repairs Secrets into which version 0.3.0 has copied the key of a user's intermediate CA. That happened if
 * the CA's `tls.crt` also held its key. Pure.
 */
import { hash, X509Certificate } from 'node:crypto';
import type { ApiObject } from '../../kubernetes/api/objects/object-bytes.ts';
import { objectAt, stringAt } from '../../kubernetes/api/objects/read-path.ts';
import { keyOf } from '../../kubernetes/client/object-ref.ts';
import { splitBundle } from '../../peers/trust.ts';
import { filledSecret, onlyCertificates, pairIn, readSecret } from './tls-secret.ts';

/** Names the key that a repaired Secret has held, so that the warning lasts until the CA has another key. */
const exposedAnnotation = 'trivet/exposed-ca-key';

/** Returns the Secret without the CA's key. Null if it needs no repair, or belongs to a user. */
export function withoutExposedKey(secret: ApiObject): ApiObject | null {
  const { chain, key } = pairIn(secret);
  if (!chain.includes('PRIVATE KEY-----')) return null;
  const { owner, issuer } = readSecret(secret);
  if (owner !== 'addon') return null;
  const annotations = {
    ...objectAt(secret.metadata, 'annotations'),
    [exposedAnnotation]: keyIdOf(splitBundle(chain)[1] ?? ''),
  };
  const marked = { ...secret, metadata: { ...secret.metadata, annotations } } as ApiObject;
  return filledSecret(marked, { chain: onlyCertificates(chain), key }, issuer);
}

/** Returns a sentence if one of the Secrets has held the key that the CA still uses. */
export function describeExposure(authority: ApiObject, secrets: readonly ApiObject[]): string | null {
  const id = keyIdOf(pairIn(authority).chain);
  const found = secrets.find(
    (secret) => stringAt(secret, 'metadata', 'annotations', exposedAnnotation) === id,
  );
  return found
    ? `Its private key was readable in the Secret ${keyOf(found)}, so it may be known to others.`
    : null;
}

function keyIdOf(certificate: string): string {
  try {
    return hash('sha256', new X509Certificate(certificate).publicKey.export({ format: 'der', type: 'spki' }));
  } catch {
    return 'unknown';
  }
}
