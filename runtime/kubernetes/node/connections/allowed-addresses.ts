/**
 * Decides which addresses the API server may connect to on behalf of a client. Without this check, a client
 * could reach servers that are meant only for this machine, such as the metadata service of its cloud.
 * (k8s.io/apimachinery/pkg/util/proxy) Pure.
 */
import { BlockList, isIP } from 'node:net';

const refused = new BlockList();
for (const [network, prefix] of [
  ['0.0.0.0', 8],
  ['127.0.0.0', 8],
  ['169.254.0.0', 16],
  ['224.0.0.0', 4],
  ['255.255.255.255', 32],
] as const)
  refused.addSubnet(network, prefix, 'ipv4');
for (const [network, prefix] of [
  ['::', 127],
  ['fe80::', 10],
  ['ff00::', 8],
] as const)
  refused.addSubnet(network, prefix, 'ipv6');

/** False for loopback, link-local, multicast and invalid addresses. */
export function isAllowedAddress(address: string): boolean {
  const family = isIP(address);
  return family !== 0 && !refused.check(address, family === 4 ? 'ipv4' : 'ipv6');
}

const loopback = new BlockList();
loopback.addSubnet('127.0.0.0', 8, 'ipv4');
loopback.addAddress('::1', 'ipv6');

/**
 * Chooses one of this machine's addresses, for connections to servers in pods with `hostNetwork`. Returns
 * null if no address is suitable. Loopback addresses are left out, because many programs trust any client
 * that connects over loopback.
 */
export function ownAddress(addresses: readonly string[]): string | null {
  const isUsable = (address: string): boolean =>
    isIP(address) !== 0 && !loopback.check(address, isIP(address) === 4 ? 'ipv4' : 'ipv6');
  return addresses.find(isUsable) ?? null;
}
