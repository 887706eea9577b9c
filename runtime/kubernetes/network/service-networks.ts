/**
 * Returns the address ranges to treat as Service addresses. Usually, this is the whole Service range. If a
 * network outside the cluster overlaps with that range, only the addresses of existing Services are returned.
 */
import { isIP } from 'node:net';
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
  const own = addresses.filter((address) => isIP(address) !== 0);
  return [...new Set(own)].sort().map((address) => `${address}/${isIP(address) === 6 ? 128 : 32}`);
}
