/** Writes HAProxy's list of certificates, with the CAs for client certificates. Pure. */
import { filtersOf, type HostCertificate, type RoutingTable, wildcardOf } from '../routes/route.ts';
import type { Definitions } from './words.ts';

/** A line of the list has at most 64 KiB. */
const maxExcludedHosts = 250;

/** Returns the file. Its first line has `firstPem`, the certificate for visitors whom no other fits. */
export function certificateList(table: RoutingTable, firstPem: string, define: Definitions): string {
  const pems = new Map(table.certificates.map(({ host, pem }) => [host, pem]));
  const fileOf = (host: string) =>
    define.file('pem', pems.get(host) ?? pems.get(wildcardOf(host)) ?? firstPem);
  const options = new Map<string, string>();
  for (const filter of filtersOf(table.routes)) {
    if (filter.kind !== 'clientCertificate' || options.has(filter.host)) continue;
    const revoked = filter.revoked && ` crl-file ${define.file('crl', filter.revoked)}`;
    options.set(
      filter.host,
      `[verify optional ca-file ${define.file('pem', filter.authorities)}${revoked}] `,
    );
  }
  // HAProxy prefers a wildcard with an ECDSA key to the exact name with an RSA key.
  const displaced = Map.groupBy(
    table.certificates.filter(({ host, isEcdsa }) => !isEcdsa && /^\w/.test(host)),
    ({ host }) => wildcardOf(host),
  );
  const lines = [...new Set([...pems.keys(), ...options.keys()])]
    .filter((host) => host !== '')
    .map(
      (host) => `${fileOf(host)} ${options.get(host) ?? ''}${host}${exclusions(displaced.get(host) ?? [])}\n`,
    );
  return define.file('list', `${fileOf('')} !*\n${lines.join('')}`);
}

function exclusions(certificates: readonly HostCertificate[]): string {
  return certificates
    .slice(0, maxExcludedHosts)
    .map(({ host }) => ` !${host}`)
    .join('');
}
