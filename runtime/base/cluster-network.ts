/**
 * Facts about the cluster's own network: its ranges of addresses, and the links that it adds to a
 * machine. The configuration, the leader, the API and the network of pods use this file, so that each fact is
 * in one place. Pure.
 */

import type { NetworkInterfaceInfo } from 'node:os';
import { isLoopback, readRange } from './ip-address.ts';

/** The interface that leads to the pods of other nodes. `files/tunnel-files.ts` chooses the name. */
export const tunnelNames = { current: 'trivet0', legacy: 'wg0' } as const;
export type TunnelName = (typeof tunnelNames)[keyof typeof tunnelNames];
export const tunnelPort = 51_820;
/** The annotation of a Node that contains its public WireGuard key. */
export const keyAnnotation = 'trivet/wireguard-key';
/** The names of the network links to a machine's pods. */
export const podLinkPattern = /^pod[0-9a-f]{11}$/;

/**
 * The link of the relay (`kubernetes/network/relay/`). It is named like the link of a pod, so that older
 * versions, NetworkManager and the entries in a host's firewall take it for one of the cluster's links.
 */
export const relayLink = 'pod00000000000';
/** The relay's UDP port inside the tunnel, and the closed TCP port of its probes. */
export const relayPort = 7445;
/** The number of the relay's routing table, and the priority of its routing rules. */
export const relayRouting = 7445;

/** The ends of the link on which the agent probes the paths of pods. Rules take `node` for a pod's link. */
export const probeLinks = { node: 'pod0probe', pod: 'trivet-probe' } as const;

/** The label of the second uplink's address. `networkInterfaces` shows it in place of the link's name. */
export const uplinkLabel = 'trivet:uplink';
/** The label of the addresses that a machine has only while its set-up page is open. */
export const setUpLabel = 'trivet:setup';

type Interfaces<Info> = Readonly<Record<string, readonly Info[] | undefined>>;

/**
 * Returns the interfaces and addresses that belong to the machine itself. Leaves out the links that the
 * cluster has made, the addresses that it has added to the loopback interface, the second uplink, and the
 * addresses of the set-up page.
 * @param all the result of `networkInterfaces` of `node:os`
 */
export function machineInterfaces<Info extends Pick<NetworkInterfaceInfo, 'address' | 'internal'>>(
  all: Interfaces<Info>,
): Readonly<Record<string, readonly Info[]>> {
  const own = Object.entries(all).filter(
    ([name]) => !isClusterLink(name) && name !== uplinkLabel && name !== setUpLabel,
  );
  return Object.fromEntries(
    own.map(([name, infos = []]) => [
      name,
      infos.filter(({ internal, address }) => !internal || isLoopback(address)),
    ]),
  );
}

/**
 * Whether the cluster has made a link that has an address or a route. A `wg0` with an address is the user's
 * VPN, because the cluster gives its tunnel none.
 */
export function isClusterLink(name: string): boolean {
  return (
    [tunnelNames.current, ...Object.values(probeLinks)].some((own) => own === name) ||
    podLinkPattern.test(name)
  );
}

/**
 * The default ranges. They are not used if the recipe sets other ranges, or if they overlap a machine's
 * network.
 */
export const usualRanges = { pods: '10.42.0.0/16', services: '10.96.0.0/12' } as const;

/** All clusters use these private ranges (RFC 4193). They need no setting, because no site has them. */
export const ipv6Ranges = {
  pods: 'fd42:7472:6976::/48',
  services: 'fd42:7472:6977::/108',
  /** Local to each node; see `gatewayAliasOf`. */
  gatewayAliases: 'fd42:7472:6978::/64',
} as const;

/**
 * The API (the Service `kubernetes`) and the DNS server have the addresses with these fixed offsets in the
 * range for Services.
 */
export const serviceNumbers = { api: 1, dns: 10 } as const;

export interface AddressRange {
  /** The first address, as a number. */
  readonly first: number;
  /** The number of addresses. */
  readonly size: number;
  /** In the standard form, such as `10.42.0.0/16`. */
  readonly text: string;
}

/** Returns null if the text is not an IPv4 range. Host bits in the text are accepted and cleared. */
export function readAddressRange(text: string): AddressRange | null {
  // Kubernetes' rules also allow longer numbers, and IPv4 addresses in the form of IPv6.
  const range = /^(\d{1,3}\.){3}\d{1,3}\/\d{1,2}$/.test(text) ? readRange(text) : null;
  if (range === null) return null;
  const { bits, length } = range;
  const size = 2 ** (32 - length);
  const address = Number(bits);
  const first = address - (address % size);
  return { first, size, text: `${addressText(first)}/${length}` };
}

export function overlap(one: AddressRange, other: AddressRange): boolean {
  return one.first < other.first + other.size && other.first < one.first + one.size;
}

/** @param address as a number, such as `AddressRange.first` */
export function addressText(address: number): string {
  return [24, 16, 8, 0].map((shift) => Math.floor(address / 2 ** shift) % 256).join('.');
}

/**
 * Returns an address of the range by its number. The first address has the number 0. Throws `Error` if the
 * text is not a range. That would be a bug, because ranges are validated when they are chosen.
 */
export function addressIn(range: string, number: number): string {
  const read = readAddressRange(range);
  if (read === null || number >= read.size) throw new Error(`${range} has no address number ${number}`);
  return addressText(read.first + number);
}

/**
 * A node whose ingress serves both ports sets this annotation to its boot ID. So the mark ends by itself when
 * the machine rolls back to a version without the addon.
 */
export const servingAnnotation = 'trivet/ingress-boot';
