/**
 * Finds network settings that are valid by themselves but contradict each other. The builder refuses a recipe
 * with such settings, and a machine refuses a `machine.yaml` with them. Pure.
 */
import { isIPv4 } from 'node:net';
import type { Conflict } from '../conflicts.ts';
import type { Network } from './network-schema.ts';

type Interface = Network['interfaces'][number];
type Addressing = Pick<Interface, 'dhcp' | 'addresses' | 'gateway'>;
type Path = Conflict['path'];

/** IFNAMSIZ of the kernel, without the terminating zero. */
const maxInterfaceNameLength = 15;

/** The paths in the result begin with `network`. */
export function networkConflicts(interfaces: readonly Interface[]): readonly Conflict[] {
  const links = interfaces.flatMap((link, index) => {
    const path: Path = ['network', 'interfaces', index];
    return [
      { path, link, isCarrier: link.vlans.length > 0 },
      ...link.vlans.map((vlan, at) => ({ path: [...path, 'vlans', at], link: vlan, isCarrier: false })),
    ];
  });
  return [
    ...links.flatMap(({ path, link, isCarrier }) => addressingConflicts(link, path, isCarrier)),
    ...interfaces.flatMap((link, index) => vlanConflicts(link, ['network', 'interfaces', index])),
    ...duplicates(
      interfaces.map(({ name, mac }, index) => [
        name ?? mac?.toLowerCase() ?? '',
        ['network', 'interfaces', index],
      ]),
      (name) => `${name} has an entry already: only the first would count`,
    ),
    ...duplicates(
      links.flatMap(({ path, link }) =>
        link.addresses.map((address, at) => [hostOf(address), [...path, 'addresses', at]] as const),
      ),
      (address) => `${address} is given twice`,
    ),
  ];
}

function addressingConflicts(
  { dhcp, addresses, gateway }: Addressing,
  path: Path,
  isCarrier: boolean,
): Conflict[] {
  const found: Conflict[] = [];
  if (!dhcp && addresses.length === 0 && !isCarrier)
    found.push({ path, message: 'has no address: with "dhcp: false" it needs "addresses"' });
  for (const [index, address] of addresses.entries()) {
    const why = whyNoHost(address);
    if (why !== null) found.push({ path: [...path, 'addresses', index], message: why });
  }
  if (gateway === undefined) return found;
  const isOfFamily = (address: string): boolean => isIPv4(hostOf(address)) === isIPv4(gateway);
  if (!dhcp && !addresses.some(isOfFamily))
    found.push({
      path: [...path, 'gateway'],
      message: `is an IPv${isIPv4(gateway) ? 4 : 6} address, but the link has no address of this IP version`,
    });
  if (addresses.some((address) => hostOf(address) === gateway))
    found.push({ path: [...path, 'gateway'], message: 'is an address of the machine itself' });
  return found;
}

/**
 * The first and the last address of an IPv4 network cannot be assigned to a machine, except in networks with
 * one or two addresses.
 */
function whyNoHost(address: string): string | null {
  const [host = '', length = ''] = address.split('/');
  const bits = 32 - Number(length);
  if (!isIPv4(host) || bits < 2) return null;
  const number = host.split('.').reduce((sum, part) => sum * 256 + Number(part), 0);
  const rest = number % 2 ** bits;
  if (rest === 0)
    return `is the address of the network, not of a machine: the first possible one is ${ipv4Of(number + 1)}`;
  return rest === 2 ** bits - 1 ? "is the network's broadcast address, not a machine's" : null;
}

function ipv4Of(number: number): string {
  return [24, 16, 8, 0].map((shift) => Math.floor(number / 2 ** shift) % 256).join('.');
}

function vlanConflicts({ name, vlans }: Interface, path: Path): Conflict[] {
  const tooLong = vlans.flatMap(({ id }, index) => {
    const device = `${name}.${id}`;
    const message = `the VLAN's interface would be called ${device}, but a name can have ${maxInterfaceNameLength} characters at most`;
    return device.length > maxInterfaceNameLength ? [{ path: [...path, 'vlans', index, 'id'], message }] : [];
  });
  const ids = vlans.map(({ id }, index) => [String(id), [...path, 'vlans', index, 'id']] as const);
  return [...tooLong, ...duplicates(ids, (id) => `the VLAN ${id} is listed twice`)];
}

/** Reports each repeated value, but not its first occurrence. */
export function duplicates(
  entries: readonly (readonly [value: string, path: Path])[],
  message: (value: string) => string,
): Conflict[] {
  const seen = new Set<string>();
  return entries.flatMap(([value, path]) => {
    if (!seen.has(value)) {
      seen.add(value);
      return [];
    }
    return [{ path, message: message(value) }];
  });
}

function hostOf(address: string): string {
  return address.split('/')[0] ?? address;
}
