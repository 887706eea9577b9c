/** Writes HAProxy's list of certificates, with the CAs for client certificates. Pure. */
import { filtersOf, type HostCertificate, type RoutingTable, wildcardOf } from '../routes/route.ts';
import type { Definitions } from './words.ts';

/** A line of the list has at most 64 KiB. */
const maxExcludedHosts = 250;

/** Returns the file. Its first line has the certificate for visitors whom no other fits. */
export function certificateList(table: RoutingTable, fallbackPem: string, define: Definitions): string {
  const pems = new Map(table.certificates.map(({ host, pem }) => [host, pem]));
  const fileOf = (host: string) =>
    define.file('pem', pems.get(host) ?? pems.get(wildcardOf(host)) ?? pems.get('') ?? fallbackPem);
  const options = new Map<string, string>();
  for (const filter of filtersOf(table.routes)) {
    if (filter.kind !== 'clientCertificate') continue;
    const revoked = filter.revoked && ` crl-file ${define.file('crl', filter.revoked)}`;
    options.set(
      filter.host,
      `[verify optional ca-file ${define.file('pem', filter.authorities)}${revoked}] `,
    );
  }
  const lines = [...new Set([...pems.keys(), ...options.keys()])]
    .filter((host) => host !== '')
    .map(
      (host) => `${fileOf(host)} ${options.get(host) ?? ''}${host}${exclusions(host, table.certificates)}\n`,
    );
  return define.file('list', `${fileOf('')} !*\n${lines.join('')}`);
}

/** HAProxy prefers a wildcard with an ECDSA key to the exact name with an RSA key. */
function exclusions(wildcard: string, certificates: readonly HostCertificate[]): string {
  if (!wildcard.startsWith('*')) return '';
  return certificates
    .filter(({ host, isEcdsa }) => !isEcdsa && host !== wildcard && wildcardOf(host) === wildcard)
    .slice(0, maxExcludedHosts)
    .map(({ host }) => ` !${host}`)
    .join('');
}
