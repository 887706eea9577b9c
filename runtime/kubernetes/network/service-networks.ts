/**
 * Returns the address ranges to treat as Service addresses. Usually, this is the whole Service range. If a
 * network outside the cluster overlaps with that range, only the addresses of existing Services are returned.
 */
import { isIPv4 } from 'node:net';
import type { NetworkContext } from './context.ts';

/** @returns ranges such as `10.96.0.0/12` or `10.96.0.1/32` */
export function serviceNetworks({
  serviceRanges,
  sharesServiceRange = () => false,
  services,
}: Pick<NetworkContext, 'serviceRanges' | 'sharesServiceRange' | 'services'>): readonly string[] {
  if (!sharesServiceRange()) return serviceRanges;
  const addresses = services.keys().flatMap((key) => services.service(key)?.spec?.clusterIPs ?? []);
  // A headless Service has the word `None` instead of an address.
  const own = new Set(addresses.filter((address) => isIPv4(address)));
  // No other network uses the IPv6 range.
  return [
    ...[...own].sort().map((address) => `${address}/32`),
    ...serviceRanges.filter((range) => range.includes(':')),
  ];
}
