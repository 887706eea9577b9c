/**
 * Recognizes a cluster that is reached through a forwarded port of this computer, as with `trivet up`,
 * `trivet boot` or SSH. Its members' addresses are those of another network, and may be strangers' here.
 */
import { defaultPeerPort, parseEndpoint } from '../../peers/address-book.ts';
import type { Endpoint } from '../../peers/endpoint.ts';
import { ownHosts } from '../../peers/own-hosts.ts';

export function isLoopback(host: string): boolean {
  return /^((::ffff:)?127\.[\d.]+|0\.0\.0\.0|::1?|localhost\.?)$/i.test(host);
}

/**
 * Whether `server` is a port on loopback, but no member listens on this computer with that port.
 * @param members the members' addresses, as HOST:PORT
 */
export function isForwarded(
  server: Endpoint,
  members: readonly string[],
  own: () => readonly string[] = ownHosts,
): boolean {
  const endpoints = members.flatMap((address) => parseEndpoint(address, defaultPeerPort) ?? []);
  const isHere = ({ host, port }: Endpoint): boolean =>
    port === server.port && (isLoopback(host) || own().includes(host.replace(/%.*/, '')));
  return isLoopback(server.host) && !endpoints.some(isHere);
}

/** The remembered addresses of a cluster's members; none if it was only reached through forwarded ports. */
export function reachableMembers({
  servers = [],
  members = [],
}: {
  readonly servers?: readonly string[];
  readonly members?: readonly string[] | undefined;
}): readonly string[] {
  const typed = servers.flatMap((address) => parseEndpoint(address, defaultPeerPort) ?? []);
  return typed.length > 0 && typed.every((server) => isForwarded(server, members)) ? [] : members;
}
