/**
 * Classifies the server to which an operator has connected. A blank machine has not joined a cluster, and
 * proves only its own key. A member has a certificate from the cluster's CA. TLS has already verified that
 * the server has the certificate's key. Everything else that the server sends is untrusted. Pure.
 */
import { X509Certificate } from 'node:crypto';
import { fingerprintOf, isIssuedBy, splitBundle } from '../../peers/trust.ts';

/**
 * The certificates in a server's `hello` message, in PEM: its CAs, and the cross-certificates of earlier CA
 * changes.
 */
export interface Claims {
  readonly ca: string;
  readonly history: string;
}

export type ServerVerdict =
  /** The machine is not a member and proves only its own key. */
  | { readonly kind: 'blank' }
  /**
   * The server's certificate is from one of the CAs that the server presents. `ca` contains these CAs in PEM,
   * the current CA first.
   */
  | { readonly kind: 'member'; readonly ca: string }
  | { readonly kind: 'refused'; readonly reason: string };

/**
 * Checks whether the server's certificate is signed by one of the CAs that the server presents.
 * `followAuthority` then compares these CAs with the pinned CAs.
 */
export function validateServer(leaf: X509Certificate, { ca }: Pick<Claims, 'ca'>): ServerVerdict {
  const authorities = readCertificates(ca);
  if (authorities === null) return { kind: 'refused', reason: 'its CA certificates are unreadable' };
  if (authorities.length === 0) {
    return isSelfSigned(leaf)
      ? { kind: 'blank' }
      : { kind: 'refused', reason: 'its certificate is from a CA that it does not show' };
  }
  // During a CA change, a node may still have a certificate from the old CA.
  const isFromOne = authorities.some((each) => each.ca && isSelfSigned(each) && isIssuedBy(leaf, each));
  return isFromOne
    ? { kind: 'member', ca: authorities.join('') }
    : { kind: 'refused', reason: 'its certificate is not from the CA that it shows' };
}

/**
 * Decides whether the server belongs to the cluster whose CAs were `pinned` (PEM). A new CA is trusted if a
 * trusted CA has signed a cross-certificate for it. During a CA change, both the old and the new CA are
 * trusted.
 * @returns the CAs to pin from now on, in PEM, the current one first; null if the server is not trusted
 */
export function followAuthority(
  leaf: X509Certificate,
  { ca, history }: Claims,
  pinned: string,
): string | null {
  const crossCertificates = readCertificates(history);
  const authorities = readCertificates(ca);
  if (crossCertificates === null || authorities === null) return null;
  const trusted = readCertificates(pinned) ?? [];
  // The loop ends after the first round that adds no trusted certificate.
  for (let added = true; added;) {
    const believed = crossCertificates.filter(
      (cross) => cross.ca && !trusted.includes(cross) && trusted.some((each) => isIssuedBy(cross, each)),
    );
    trusted.push(...believed);
    added = believed.length > 0;
  }
  if (!trusted.some((each) => isIssuedBy(leaf, each))) return null;
  const isTrusted = (each: X509Certificate): boolean =>
    isSelfSigned(each) &&
    trusted.some((known) => fingerprintOf(known.publicKey) === fingerprintOf(each.publicKey));
  const now = authorities.filter(isTrusted);
  return now.length > 0 && now[0] === authorities[0] ? now.join('') : pinned;
}

/**
 * SHA-256 of the first CA certificate in the PEM text, as 64 hexadecimal digits. `trivet ca status` shows the
 * first 32 digits.
 */
export function authorityFingerprint(ca: string): string {
  return new X509Certificate(ca).fingerprint256.replaceAll(':', '').toLowerCase();
}

function isSelfSigned(certificate: X509Certificate): boolean {
  return isIssuedBy(certificate, certificate);
}

/** Null if one of the certificates is unreadable. */
function readCertificates(bundle: string): X509Certificate[] | null {
  try {
    return splitBundle(bundle).map((pem) => new X509Certificate(pem));
  } catch {
    return null;
  }
}
