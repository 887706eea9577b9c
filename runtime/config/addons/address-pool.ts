/** Reads the setting `addresses` of the addon `load-balancer`. Pure. */
import { isIPv4 } from 'node:net';
import { type AddressRange, addressText, overlap, readAddressRange } from '../../base/cluster-network.ts';

/** The helper's table has room for this many addresses (`image/build/native/source/helper/floating.c`). */
const maxAddresses = 1024;
const special = ['0.0.0.0/8', '127.0.0.0/8', '224.0.0.0/3'].flatMap((text) => readAddressRange(text) ?? []);

/** The addresses that move between the machines. */
export interface FloatingAddresses {
  /** Empty while the addon is disabled. */
  readonly pool: readonly string[];
  /** The setting `cluster.address`. */
  readonly cluster?: string | undefined;
}

export function floatingAddresses(config: {
  readonly cluster: { readonly address?: string | undefined };
  readonly addons: {
    readonly 'load-balancer'?:
      | { readonly enabled: boolean; readonly addresses: readonly string[] }
      | undefined;
  };
}): FloatingAddresses {
  const balancer = config.addons['load-balancer'];
  return { pool: poolOf(balancer?.enabled ? balancer.addresses : []), cluster: config.cluster.address };
}

/** Returns all addresses of valid entries, the lowest first. */
export function poolOf(entries: readonly string[]): readonly string[] {
  return entries
    .flatMap((entry) => readEntry(entry) ?? [])
    .sort((one, other) => one.first - other.first)
    .flatMap(({ first, size }) => Array.from({ length: size }, (_, index) => addressText(first + index)));
}

/** Returns what is wrong as a clause; otherwise null. */
export function validatePool(entries: readonly string[]): string | null {
  const ranges: AddressRange[] = [];
  for (const entry of entries) {
    const range = readEntry(entry);
    if (range === null)
      return `must be IPv4 addresses such as 192.0.2.200, 192.0.2.200-192.0.2.210 (the lower one first) or 192.0.2.208/28, but has ${JSON.stringify(entry.slice(0, 50))}`;
    if (entry.includes('/') && range.text !== entry)
      return `must name a range by its first address: write ${range.text}, or ${entry.split('/')[0]} for one address`;
    if (special.some((one) => overlap(one, range)))
      return `must be addresses of the site’s network, but ${range.text} is reserved for other uses`;
    const other = ranges.find((one) => overlap(one, range));
    if (other) return `must not overlap, but ${other.text} and ${range.text} do: list each address once`;
    ranges.push(range);
  }
  const count = ranges.reduce((sum, { size }) => sum + size, 0);
  return count > maxAddresses ? `must be at most ${maxAddresses} addresses, but has ${count}` : null;
}

/** Whether an address is in a range such as `10.42.0.0/16`. */
export function isInRange(address: string, range: string): boolean {
  const [inner, outer] = [readAddressRange(`${address}/32`), readAddressRange(range)];
  return inner !== null && outer !== null && overlap(inner, outer);
}

function readEntry(entry: string): AddressRange | null {
  if (entry.includes('/')) return readAddressRange(entry);
  const ends = entry.split('-').map((end) => end.trim());
  if (ends.length > 2 || !ends.every((end) => isIPv4(end))) return null;
  const [first = 0, last = first] = ends.map((end) => readAddressRange(`${end}/32`)?.first);
  return last < first ? null : { first, size: last - first + 1, text: ends.join('-') };
}
