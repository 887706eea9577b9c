import { ipv6Ranges, machineInterfaces } from '../base/cluster-network.ts';
import { os } from '../base/host/system.ts';
import { familyOf, isInRange, isLoopback, plainAddress } from '../base/ip-address.ts';

/**
 * All current addresses of this machine, including link-local ones and loopback, but without the addresses of
 * the pod network.
 */
export function ownHosts(): string[] {
  const interfaces = machineInterfaces(os.networkInterfaces());
  return Object.values(interfaces).flatMap((infos) => infos.map(({ address }) => address));
}

/**
 * Whether the local address of a connection is a floating one. The helper puts those on `lo`, with a label
 * for IPv4. IPv6 has no labels.
 */
export function isFloatingHost(localAddress = ''): boolean {
  const host = plainAddress(localAddress);
  if (isLoopback(host) || isInRange(host, ipv6Ranges.pods)) return false;
  const held = os.networkInterfaces()[familyOf(host) === 'IPv6' ? 'lo' : 'lo:trivet'] ?? [];
  return held.some(({ address }) => address === host);
}
