/** Chooses from a node's network interfaces the links on which the node uses multicast DNS. Pure. */
import { isIPv4 } from 'node:net';
import type { NetworkInterfaceInfo } from 'node:os';
import { isLinkLocal } from '../../peers/address-book.ts';
import type { LinkAddresses } from './announcement.ts';

/**
 * A link gets one socket. There is one link for each IPv4 address, and the link's packets are sent from that
 * address. There is also one link for each interface with a link-local IPv6 address.
 */
export interface Link {
  /** Identifies the link. A link with a new key gets a new socket. */
  readonly key: string;
  readonly family: 'IPv4' | 'IPv6';
  /** The multicast interface as node:dgram names it: an address, or `::%eth0`. */
  readonly multicastInterface: string;
  readonly addresses: LinkAddresses;
}

type Interfaces = Readonly<Record<string, readonly NetworkInterfaceInfo[] | undefined>>;

export interface LinkChoice {
  /** The IPv4 address of the interface to use. Default: all interfaces except loopback. */
  readonly only?: string | undefined;
  /**
   * The address on which the node listens for peers. If it is an IPv4 address, nothing is announced over
   * IPv6.
   */
  readonly listenAddress: string;
}

/** Returns the links on which this node uses multicast DNS. */
export function findLinks(interfaces: Interfaces, { only, listenAddress }: LinkChoice): Link[] {
  const links = Object.entries(interfaces).flatMap(([name, infos = []]) => {
    const wanted = only === undefined ? (infos[0]?.internal ?? true) === false : infos.some(has(only));
    return wanted ? linksOf(name, infos, { only, listenAddress }) : [];
  });
  return links.filter(({ family }) => family === 'IPv4' || !isIPv4(listenAddress));
}

function has(address: string): (info: NetworkInterfaceInfo) => boolean {
  return (info) => info.address === address;
}

function linksOf(
  name: string,
  infos: readonly NetworkInterfaceInfo[],
  { only, listenAddress }: LinkChoice,
): Link[] {
  const addresses: LinkAddresses = {
    ipv4: infos.filter(({ family }) => family === 'IPv4').map(({ address }) => address),
    ipv6: infos.filter(({ family }) => family === 'IPv6').map(({ address }) => address),
  };
  const ipv4 = addresses.ipv4
    .filter((address) => only === undefined || address === only)
    .map((address): Link => {
      // If the node listens on all addresses, announce all addresses of the interface, the link's own first.
      // Each announcement replaces the one before, so all links of an interface must announce the same
      // addresses.
      const isAlone = only !== undefined || (isIPv4(listenAddress) && listenAddress !== '0.0.0.0');
      const others = isAlone ? [] : addresses.ipv4.filter((other) => other !== address);
      const ipv6 = isAlone || isIPv4(listenAddress) ? [] : addresses.ipv6;
      const said = { ipv4: [address, ...others], ipv6 };
      return { key: `${name} ${address}`, family: 'IPv4', multicastInterface: address, addresses: said };
    });
  // Multicast DNS over IPv6 needs a link-local address as the sender.
  const local = infos.find(({ family, address }) => family === 'IPv6' && isLinkLocal(address));
  if (local?.family !== 'IPv6') return ipv4;
  const key = `${name} ${local.scopeid} ${addresses.ipv6.join(' ')}`;
  const ipv6 = [local.address, ...addresses.ipv6.filter((other) => other !== local.address)];
  const said = { ipv4: addresses.ipv4, ipv6 };
  return [...ipv4, { key, family: 'IPv6', multicastInterface: `::%${name}`, addresses: said }];
}
