/**
 * Identifies users by client certificate: the common name is the user, the organizations are the groups. The
 * chain is verified here and not by TLS, because clients and proxies are verified against different CAs.
 * (k8s.io/apiserver/pkg/authentication/request/x509)
 */
// If `toLegacyObject` is the first to load this module, Node 26 leaves it without `createSecureContext`.
import 'node:tls';
import type { X509Certificate } from 'node:crypto';
import { credentialKey, type UserInfo } from '../../api/user.ts';

export interface CertificateTrust {
  readonly authorities: readonly X509Certificate[];
  /** Returns why a certificate with a valid chain is refused, or null to accept it. */
  readonly refuses?: (leaf: X509Certificate) => string | null;
}

/** The number of intermediate certificates that are read from a client. Further ones are ignored. */
const maxIntermediates = 8;
const clientUsage = '1.3.6.1.5.5.7.3.2';
const anyUsage = '2.5.29.37.0';

/**
 * Returns why the certificate is invalid, or null if it is valid.
 * @param chain the certificates that the client sent, the leaf certificate first
 */
export function checkCertificate(
  chain: readonly X509Certificate[],
  trust: CertificateTrust,
  nowMilliseconds: number,
): string | null {
  const [leaf, ...others] = chain;
  if (leaf === undefined) return 'x509: no certificate';
  if (!isCurrent(leaf, nowMilliseconds)) return 'x509: certificate has expired or is not yet valid';
  if (!isForClients(leaf)) return 'x509: certificate specifies an incompatible key usage';
  const between = others.slice(0, maxIntermediates);
  const isKnown = leadsToAuthority(leaf, between, trust.authorities, nowMilliseconds);
  if (!isKnown) return 'x509: certificate signed by unknown authority';
  return trust.refuses?.(leaf) ?? null;
}

/** Returns null for a certificate without a common name. */
export function userOfCertificate(leaf: X509Certificate): UserInfo | null {
  const name = commonNameOf(leaf);
  if (name === '') return null;
  const hash = leaf.fingerprint256.replaceAll(':', '').toLowerCase();
  return {
    name,
    uid: '',
    groups: textsOf(leaf, 'O'),
    extra: { [credentialKey]: [`X509SHA256=${hash}`] },
  };
}

/** The last common name, or '' if there is none. */
export function commonNameOf(leaf: X509Certificate): string {
  return textsOf(leaf, 'CN').at(-1) ?? '';
}

/**
 * Whether the certificates form a chain to a trusted authority. In a chain, each certificate has signed the
 * previous one.
 */
function leadsToAuthority(
  leaf: X509Certificate,
  between: readonly X509Certificate[],
  authorities: readonly X509Certificate[],
  nowMilliseconds: number,
): boolean {
  const usable = between.filter((one) => isCurrent(one, nowMilliseconds) && isForClients(one));
  // Visit each certificate only once. An attacker can send certificates that have all signed each other.
  // Trying them in every order would take seconds.
  const reached = new Set([leaf]);
  for (const certificate of reached) {
    if (authorities.some((one) => isCurrent(one, nowMilliseconds) && vouchesFor(one, certificate)))
      return true;
    for (const one of usable) if (!reached.has(one) && vouchesFor(one, certificate)) reached.add(one);
  }
  return false;
}

function vouchesFor(issuer: X509Certificate, certificate: X509Certificate): boolean {
  return issuer.ca && certificate.checkIssued(issuer) && certificate.verify(issuer.publicKey);
}

function isCurrent({ validFrom, validTo }: X509Certificate, nowMilliseconds: number): boolean {
  return Date.parse(validFrom) <= nowMilliseconds && nowMilliseconds <= Date.parse(validTo);
}

/** A certificate without extended key usages is valid for all uses. */
function isForClients({ keyUsage }: X509Certificate): boolean {
  const usages = (keyUsage as readonly string[] | undefined) ?? [];
  return usages.length === 0 || usages.includes(clientUsage) || usages.includes(anyUsage);
}

/** Reads the subject as an object, because the string `certificate.subject` contains escaped values. */
function textsOf(certificate: X509Certificate, key: 'CN' | 'O'): readonly string[] {
  const subject = certificate.toLegacyObject().subject as unknown as Readonly<Record<string, unknown>>;
  const found = subject?.[key];
  return [found].flat().filter((text) => typeof text === 'string');
}
