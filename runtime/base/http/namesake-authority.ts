/**
 * Verifies a server whose certificate has the same subject as its CA. Knative's library makes such pairs for
 * the webhooks of many programs. Go accepts them. OpenSSL takes the server's certificate for a self-signed
 * one, and never looks at the CA. So `connect.ts` calls this check in place of OpenSSL's.
 */
import { X509Certificate } from 'node:crypto';
import { isIP } from 'node:net';

/** OpenSSL's error for such a server. */
export const selfSignedCode = 'DEPTH_ZERO_SELF_SIGNED_CERT';
const serverUsage = '1.3.6.1.5.5.7.3.1';
/** The OID of name constraints in DER. They are not evaluated here, so a CA that has them is not trusted. */
const nameConstraints = Buffer.from('0603551d1e', 'hex');

export interface Expectation {
  /** The trusted certificates, in PEM. */
  readonly bundle: string;
  readonly host: string;
  readonly nowMilliseconds: number;
}

/** Returns why the server is not trusted; null if a CA of the bundle has directly issued its certificate. */
export function checkNamesake(
  leaf: X509Certificate | undefined,
  { bundle, host, nowMilliseconds }: Expectation,
): Error | null {
  const refuse = (code: string, message: string) => Object.assign(new Error(message), { code });
  const issuers = (bundle.match(/-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g) ?? [])
    .map((pem) => new X509Certificate(pem))
    .filter((ca) => ca.ca && !ca.raw.includes(nameConstraints) && isForServers(ca))
    .filter((ca) => leaf?.issuer === ca.subject && leaf.verify(ca.publicKey));
  if (leaf === undefined || issuers.length === 0) return refuse(selfSignedCode, 'self-signed certificate');
  const isCurrent = ({ validFromDate, validToDate }: X509Certificate): boolean =>
    validFromDate.getTime() <= nowMilliseconds && nowMilliseconds <= validToDate.getTime();
  if (!isCurrent(leaf) || !issuers.some(isCurrent))
    return refuse('CERT_HAS_EXPIRED', 'certificate has expired or is not yet valid');
  if (!isForServers(leaf)) return refuse('INVALID_PURPOSE', 'unsuitable certificate purpose');
  const name = isIP(host)
    ? leaf.checkIP(host)
    : leaf.checkHost(host, { subject: 'never', partialWildcards: false });
  return name === undefined
    ? refuse('ERR_TLS_CERT_ALTNAME_INVALID', `${host} is not among the certificate's altnames`)
    : null;
}

/** Node's `keyUsage` is the extended key usage. A certificate without one is good for every purpose. */
function isForServers({ keyUsage }: X509Certificate): boolean {
  return keyUsage?.includes(serverUsage) ?? true;
}
