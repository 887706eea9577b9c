/**
 * Chooses the addresses at which other machines reach a node. A link-local address is used only if the
 * machine has no other.
 */

import { isIP } from 'node:net';
import { addressForOthers, defaultPeerPort, isLinkLocal, parseEndpoint } from './address-book.ts';
import { formatEndpoint } from './endpoint.ts';

/**
 * @param seen the address at which the node's peers reach it; may be a host name
 * @param hosts all addresses of the node's machine, including loopback
 * @returns at most one IPv4 and one IPv6 address, neither of them link-local or loopback; only `seen` if the
 * machine has no such address
 */
export function nodeAddresses(seen: string, hosts: readonly string[]): readonly string[] {
  const all = [seen, ...hosts.map(addressForOthers)];
  const found = [4, 6].flatMap(
    (family) => all.find((host) => isIP(host) === family && isForOthers(host)) ?? [],
  );
  // Put `seen` first, because the first address decides the node's primary address family.
  return found.length === 0 ? [seen] : found.toSorted((a, b) => Number(b === seen) - Number(a === seen));
}

/** Returns a member's addresses for `--server`, as HOST:PORT. Empty if its address is not known. */
export function serverAddresses(member: {
  readonly address: string;
  readonly hosts?: readonly string[] | undefined;
}): readonly string[] {
  const seen = parseEndpoint(member.address, defaultPeerPort);
  if (seen === null || seen.host === '') return [];
  // A member that its peers reach on loopback may listen nowhere else.
  const isLoopback = seen.host.startsWith('127.') || seen.host === '::1';
  const hosts = isLoopback ? [seen.host] : nodeAddresses(seen.host, member.hosts ?? []);
  return hosts.map((host) => formatEndpoint({ ...seen, host }));
}

function isForOthers(host: string): boolean {
  return !isLinkLocal(host) && !host.startsWith('169.254.') && !host.startsWith('127.') && host !== '::1';
}
