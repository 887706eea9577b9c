/** Chooses the address at which this node reaches another node. Pure. */
import { isIPv6 } from 'node:net';
import { contains, normalRange, type Range } from '../addresses.ts';

export interface OwnAddress {
  /** The name of the link, such as `eth0`. */
  readonly link: string;
  /** The address with its prefix, such as `192.168.1.5/24`. */
  readonly range: string;
}

/**
 * Prefers an address in a network to which this node is connected, and then IPv4.
 * @param inside the ranges of pods and Services. Addresses in them are left out, because they can only be
 * reached through the tunnel.
 * @returns null if this node can reach none of the addresses. The other node may still reach this one.
 */
export function chooseEndpoint(
  addresses: readonly string[],
  own: readonly OwnAddress[],
  inside: readonly Range[],
): string | null {
  const isInside = (text: string): boolean => {
    const address = rangeOf(text);
    return address === null || inside.some((range) => contains(range, address));
  };
  const usable = own.filter(({ range }) => !isInside(range));
  const candidates = addresses
    .filter((address) => !isInside(address))
    .sort((one, other) => Number(isIPv6(one)) - Number(isIPv6(other)));
  const near = candidates.find((address) => usable.some(({ range }) => isNear(address, range)));
  if (near !== undefined) return near.startsWith('fe80:') ? withLink(near, usable) : near;
  return candidates.find((address) => usable.some(({ range }) => isRoutable(address, range))) ?? null;
}

/** Returns the link whose network contains the endpoint. Null if the endpoint is behind a router. */
export function linkTo(endpoint: string, own: readonly OwnAddress[]): string | null {
  return own.find(({ range }) => isNear(endpoint, range))?.link ?? null;
}

function rangeOf(text: string): Range | null {
  const [address = ''] = text.split(/[%/]/);
  return normalRange(`${address}/${isIPv6(address) ? 128 : 32}`);
}

function isNear(address: string, range: string): boolean {
  const network = normalRange(range);
  const host = rangeOf(address);
  return network !== null && host !== null && contains(network, host);
}

/** Whether `address`, which is in another network, can be reached from this node's address `range`. */
function isRoutable(address: string, range: string): boolean {
  return isIPv6(address) === range.includes(':') && !isLinkLocal(address) && !isLinkLocal(range);
}

function isLinkLocal(address: string): boolean {
  return address.startsWith('fe80:') || address.startsWith('169.254.');
}

/**
 * Appends the interface name to a link-local address. The address alone is ambiguous, because every link has
 * the same link-local network.
 */
function withLink(address: string, own: readonly OwnAddress[]): string {
  const link = own.find(({ range }) => range.startsWith('fe80:'))?.link ?? '';
  return `${address.split('%')[0]}%${link}`;
}
