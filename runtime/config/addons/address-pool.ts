/** Reads the settings with floating addresses, such as those of the addon `load-balancer`. Pure. */
import { isIP } from 'node:net';
import { ipv6Ranges } from '../../base/cluster-network.ts';
import {
  type AddressSpan,
  canonicalForm,
  formatAddress,
  type IpFamily,
  readAddress,
  readSpan,
} from '../../base/ip-address.ts';

/** The helper's table has room for both limits together (`image/builder/native/source/helper/floating.c`). */
const ofFamily = {
  4: {
    setting: 'addresses',
    maxAddresses: 1024,
    examples: '192.0.2.200, 192.0.2.200-192.0.2.210 (the lower one first) or 192.0.2.208/28',
  },
  6: {
    setting: 'ipv6Addresses',
    maxAddresses: 256,
    examples: '2001:db8::200, 2001:db8::200-2001:db8::210 (the lower one first) or 2001:db8::200/124',
  },
} as const;
const special = [
  '0.0.0.0/8',
  '127.0.0.0/8',
  '224.0.0.0/3',
  '::/8',
  'fe80::/10',
  'ff00::/8',
  ...Object.values(ipv6Ranges),
];

/** Each family of addresses has its own setting. */
export interface PoolSettings {
  readonly addresses: readonly string[];
  readonly ipv6Addresses?: readonly string[];
}

export function poolEntries({ addresses, ipv6Addresses = [] }: PoolSettings): readonly string[] {
  return [...addresses, ...ipv6Addresses];
}

/** Returns the command that gives the addon addresses of this family. */
export function poolCommand(family: IpFamily): string {
  return `trivet enable load-balancer --set ${ofFamily[family === 'IPv4' ? 4 : 6].setting}=FIRST-LAST`;
}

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
    readonly 'load-balancer'?: (PoolSettings & { readonly enabled: boolean }) | undefined;
  };
}): FloatingAddresses {
  const balancer = config.addons['load-balancer'];
  return { pool: poolOf(balancer?.enabled ? poolEntries(balancer) : []), cluster: config.cluster.address };
}

/** Returns all addresses of valid entries, the lowest first. */
export function poolOf(entries: readonly string[]): readonly string[] {
  return entries
    .flatMap((entry) => readEntry(entry) ?? [])
    .filter((span) => sizeOf(span) <= ofFamily[span.family].maxAddresses)
    .sort((one, other) => Number(one.first - other.first))
    .flatMap((span) =>
      Array.from({ length: Number(sizeOf(span)) }, (_, index) =>
        formatAddress({ ...span, bits: span.first + BigInt(index) }),
      ),
    );
}

/** Returns what is wrong as a clause; otherwise null. */
export function validatePool(entries: readonly string[], family: 4 | 6 = 4): string | null {
  const { maxAddresses, examples } = ofFamily[family];
  const spans = new Map<string, AddressSpan>();
  for (const entry of entries) {
    const span = readEntry(entry);
    if (span === null)
      return `must be IPv${family} addresses such as ${examples}, but has ${JSON.stringify(entry.slice(0, 50))}`;
    if (span.family !== family)
      return `must be IPv${family} addresses: move ${entry} to the setting ${ofFamily[span.family].setting}`;
    const [address = '', length] = entry.split('/');
    const first = formatAddress({ family, bits: span.first });
    if (length !== undefined && canonicalForm(address) !== first)
      return `must name a range by its first address: write ${first}/${length}, or ${address} for one address`;
    if (special.some((one) => overlap(readSpan(one)!, span)))
      return `must be addresses of the site’s network, but ${entry} is reserved for other uses`;
    const [other] = [...spans].find(([, one]) => overlap(one, span)) ?? [];
    if (other) return `must not overlap, but ${other} and ${entry} do: list each address once`;
    spans.set(entry, span);
  }
  const count = [...spans.values()].reduce((sum, span) => sum + sizeOf(span), 0n);
  return count > maxAddresses ? `must be at most ${maxAddresses} addresses, but has ${count}` : null;
}

/** For a setting with one address, which members compare as text. Returns what is wrong, or null. */
export function validateFloatingAddress(text: string): string | null {
  if (isIP(text) === 0 || readAddress(text) === null)
    return 'must be an IP address, such as 192.0.2.100 or 2001:db8::100';
  if (canonicalForm(text) !== text) return `must be written as ${canonicalForm(text)}`;
  return isIP(text) === 6 ? validatePool([text], 6) : null;
}

function readEntry(entry: string): AddressSpan | null {
  const read = (text = '') => {
    const address = readAddress(text);
    return address?.family === isIP(text) ? address : null;
  };
  if (entry.includes('/')) return read(entry.split('/')[0]) && readSpan(entry);
  const [first, last = first, more] = entry.split('-').map((end) => read(end.trim()));
  if (!first || first.family !== last?.family || more !== undefined || last.bits < first.bits) return null;
  return { family: first.family, first: first.bits, last: last.bits };
}

function sizeOf({ first, last }: AddressSpan): bigint {
  return last - first + 1n;
}

function overlap(one: AddressSpan, other: AddressSpan): boolean {
  return one.family === other.family && one.first <= other.last && other.first <= one.last;
}
