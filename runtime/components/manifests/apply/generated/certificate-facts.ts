/** Questions about certificates and keys in PEM. Anything unreadable gives false. Pure. */

import { createPrivateKey, X509Certificate } from 'node:crypto';
import { isIP } from 'node:net';
import { lastingDates } from '../../../../config/lasting-dates.ts';

function holds(pem: string | null, test: (certificate: X509Certificate) => boolean): boolean {
  try {
    return test(new X509Certificate(pem ?? ''));
  } catch {
    return false;
  }
}

export function hasKey(certificate: string | null, key: string | null): boolean {
  return holds(certificate, (one) => one.checkPrivateKey(createPrivateKey(key ?? '')));
}

export function isSignedBy(certificate: string | null, issuer: string | null): boolean {
  return holds(certificate, (one) => one.verify(new X509Certificate(issuer ?? '').publicKey));
}

export function covers(certificate: string | null, hosts: readonly string[] = []): boolean {
  return holds(certificate, (one) =>
    hosts.every((host) => (isIP(host) ? one.checkIP(host) : hostsOf(one).includes(host))),
  );
}

export function hostsOf({ subjectAltName = '' }: X509Certificate): string[] {
  return subjectAltName.split(', ').flatMap((entry) => /^(?:DNS|IP Address):(.+)/.exec(entry)?.[1] ?? []);
}

/** Whether a site has generated the certificate. */
export function isLasting(certificate: string | null): boolean {
  return holds(
    certificate,
    (one) => +one.validFromDate === +lastingDates.notBefore && +one.validToDate === +lastingDates.notAfter,
  );
}
