/**
 * Finds network settings that are valid by themselves but contradict each other. The builder refuses a recipe
 * with such settings, and a machine refuses a `machine.yaml` with them. Pure.
 */
import { isIP, isIPv4 } from 'node:net';
import { addressText } from '../../base/cluster-network.ts';
import type { Conflict } from '../conflicts.ts';
import { isBonded } from './bonded-link.ts';
import type { Addressing, Network } from './network-schema.ts';

type Interface = Network['interfaces'][number];
type Path = Conflict['path'];

/** IFNAMSIZ of the kernel, without the terminating zero. */
const maxInterfaceNameLength = 15;
const ethernetMtu = 1500;

/** The paths in the result begin with `network`. */
export function networkConflicts({ interfaces, bonds, secondUplink }: Network): readonly Conflict[] {
  const entries = [
    ...interfaces.map((link, index) => ({
      link,
      path: ['network', 'interfaces', index],
      isUsed: !isBonded(link, bonds),
    })),
    ...bonds.map((link, index) => ({ link, path: ['network', 'bonds', index], isUsed: true })),
  ];
  const links = entries.flatMap(({ link, path, isUsed }) => [
    { path, link, isUsed, isCarrier: link.vlans.length > 0 },
    ...link.vlans.map((vlan, at) => ({ path: [...path, 'vlans', at], link: vlan, isUsed, isCarrier: false })),
  ]);
  return [
    ...links.flatMap(({ path, link, isCarrier }) => addressingConflicts(link, path, isCarrier)),
    ...links.flatMap(({ path, link }) => routeConflicts(link, path)),
    ...uplinkConflicts(secondUplink?.link, [
      ...interfaces.map(({ name, mac }) => name ?? mac),
      ...bonds.flatMap((bond) => bond.links),
    ]),
    ...entries.flatMap(({ link, path }) => vlanConflicts(link, path)),
    ...duplicates(
      entries.map(({ link: { name, mac }, path }) => [name ?? mac?.toLowerCase() ?? '', path]),
      (name) => `${name} has an entry already: only the first would count`,
    ),
    ...duplicates(
      bonds.flatMap((bond, index) =>
        bond.links.map((card, at) => [card.toLowerCase(), ['network', 'bonds', index, 'links', at]] as const),
      ),
      (card) => `${card} is in a bond already: list each card once`,
    ),
    ...duplicates(
      links
        .filter(({ isUsed }) => isUsed)
        .flatMap(({ path, link }) =>
          link.addresses.map((address, at) => [hostOf(address), [...path, 'addresses', at]] as const),
        ),
      (address) => `${address} is given twice`,
    ),
  ];
}

function uplinkConflicts(link: string | undefined, cards: readonly (string | undefined)[]): Conflict[] {
  if (link === undefined || !cards.some((card) => card?.toLowerCase() === link.toLowerCase())) return [];
  const message =
    'always uses DHCP, and is no part of the site: remove its entry from "interfaces" or "bonds"';
  return [{ path: ['network', 'secondUplink', 'link'], message }];
}

function routeConflicts(link: Addressing, path: Path): Conflict[] {
  return link.routes.flatMap(({ to, via }, index) => {
    const conflict = (field: string, message: string): Conflict => ({
      path: [...path, 'routes', index, field],
      message,
    });
    const version = isIP(hostOf(to));
    const rest = version === 4 ? numberOf(hostOf(to)) % 2 ** (32 - Number(to.split('/')[1])) : 0;
    if (rest > 0)
      return conflict(
        'to',
        `is not the start of a network: write ${to.replace(hostOf(to), addressText(numberOf(hostOf(to)) - rest))}`,
      );
    if (via === undefined || version === 0) return [];
    if (isIP(via) !== version)
      return conflict('via', `must be an IPv${version} address, like the destination`);
    return routerFaults(via, link).map((message) => conflict('via', message));
  });
}

function addressingConflicts(link: Addressing, path: Path, isCarrier: boolean): Conflict[] {
  const { dhcp, addresses, gateway } = link;
  const found: Conflict[] = [];
  if (!dhcp && addresses.length === 0 && !isCarrier)
    found.push({ path, message: 'has no address: with "dhcp: false" it needs "addresses"' });
  for (const [index, address] of addresses.entries()) {
    const why = whyNoHost(address);
    if (why !== null) found.push({ path: [...path, 'addresses', index], message: why });
  }
  if (gateway === undefined) return found;
  return [
    ...found,
    ...routerFaults(gateway, link).map((message) => ({ path: [...path, 'gateway'], message })),
  ];
}

function routerFaults(router: string, { dhcp, addresses }: Addressing): readonly string[] {
  const hosts = addresses.map(hostOf);
  if (!dhcp && !hosts.some((host) => isIPv4(host) === isIPv4(router)))
    return [`is an IPv${isIPv4(router) ? 4 : 6} address, but the link has no address of this IP version`];
  return hosts.includes(router) ? ['is an address of the machine itself'] : [];
}

/**
 * The first and the last address of an IPv4 network cannot be assigned to a machine, except in networks with
 * one or two addresses.
 */
function whyNoHost(address: string): string | null {
  const [host = '', length = ''] = address.split('/');
  const bits = 32 - Number(length);
  if (!isIPv4(host) || bits < 2) return null;
  const number = numberOf(host);
  const rest = number % 2 ** bits;
  if (rest === 0)
    return `is the address of the network, not of a machine: the first possible one is ${addressText(number + 1)}`;
  return rest === 2 ** bits - 1 ? "is the network's broadcast address, not a machine's" : null;
}

function numberOf(ipv4: string): number {
  return ipv4.split('.').reduce((sum, part) => sum * 256 + Number(part), 0);
}

function vlanConflicts({ name, vlans, mtu = ethernetMtu }: Interface, path: Path): Conflict[] {
  const tooLong = vlans.flatMap(({ id }, index) => {
    const device = `${name}.${id}`;
    const message = `the VLAN's interface would be called ${device}, but a name can have ${maxInterfaceNameLength} characters at most`;
    return device.length > maxInterfaceNameLength ? [{ path: [...path, 'vlans', index, 'id'], message }] : [];
  });
  const tooLarge = vlans.flatMap((vlan, index) => {
    const message = `is above the MTU of ${name}, which is ${mtu}: set "mtu" there too`;
    return (vlan.mtu ?? 0) > mtu ? [{ path: [...path, 'vlans', index, 'mtu'], message }] : [];
  });
  const ids = vlans.map(({ id }, index) => [String(id), [...path, 'vlans', index, 'id']] as const);
  return [...tooLong, ...tooLarge, ...duplicates(ids, (id) => `the VLAN ${id} is listed twice`)];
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
