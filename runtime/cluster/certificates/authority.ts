/**
 * The CA's certificate and key, and how the key is sealed for the datastore. `certificates.ts` creates the
 * CA.
 */
import { createCipheriv, createDecipheriv, createHash } from 'node:crypto';
import { randomBytes } from '../../base/host/random.ts';

export interface CertificateAuthority {
  /** PEM. */
  readonly certificate: string;
  /** PKCS #8 in PEM. */
  readonly privateKey: string;
  /**
   * While this CA replaces an older one: its cross certificate, signed by the older CA (PEM). Otherwise
   * empty.
   */
  readonly cross: string;
  /** While this CA replaces an older one: the certificate of the older CA (PEM). Otherwise empty. */
  readonly previous: string;
}

/** The CAs that a member trusts, the present one first, in PEM. */
export function bundleOf({
  certificate,
  previous,
}: Pick<CertificateAuthority, 'certificate' | 'previous'>): string {
  return certificate + previous;
}

export function hashOfBundle(bundle: string): string {
  return createHash('sha256').update(bundle).digest('hex');
}

/**
 * Encrypts text for the datastore with AES-256-GCM. Only voters can decrypt it, because only they have the
 * sealing key. The result is nonce, tag and ciphertext, concatenated.
 */
export function sealText(text: string, sealingKey: Buffer): Uint8Array {
  const nonce = randomBytes(12);
  const cipher = createCipheriv('aes-256-gcm', sealingKey, nonce);
  const body = Buffer.concat([cipher.update(text, 'utf8'), cipher.final()]);
  return new Uint8Array(Buffer.concat([nonce, cipher.getAuthTag(), body]));
}

/** The inverse of `sealText`. Throws if the text was sealed with another key, or was changed. */
export function openSealedText(sealed: Uint8Array, sealingKey: Buffer): string {
  const decipher = createDecipheriv('aes-256-gcm', sealingKey, sealed.subarray(0, 12));
  decipher.setAuthTag(sealed.subarray(12, 28));
  return Buffer.concat([decipher.update(sealed.subarray(28)), decipher.final()]).toString('utf8');
}
