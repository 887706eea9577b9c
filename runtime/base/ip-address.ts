/**
 * Reads and writes IP addresses and ranges. IPv4 addresses may have leading zeros, because Kubernetes still
 * uses the lenient rules of older Go versions. (k8s.io/utils/net) Pure.
 */

export interface Address {
  readonly family: 4 | 6;
  /** The address as a number of 32 or 128 bits. */
  readonly bits: bigint;
}

const maxAddressLength = 64;

/** Returns null if the text is not an address. */
export function readAddress(text: string): Address | null {
  if (text.length > maxAddressLength) return null;
  if (!text.includes(':')) {
    const bits = readIpv4(text);
    return bits === null ? null : { family: 4, bits };
  }
  const bits = readIpv6(text);
  if (bits === null) return null;
  // Go treats an IPv4 address in IPv6 form as the IPv4 address.
  return bits >> 32n === 0xffffn ? { family: 4, bits: bits & 0xffffffffn } : { family: 6, bits };
}

/** Returns null if the text is not a range. The host bits (those after the prefix) need not be zero. */
export function readRange(text: string): (Address & { readonly length: number }) | null {
  const match = /^([^/]+)\/(\d{1,3})$/.exec(text.slice(0, maxAddressLength + 1));
  const address = match === null ? null : readAddress(match[1]!);
  const length = Number(match?.[2]);
  if (address === null || length > (text.includes(':') ? 128 : 32)) return null;
  return { ...address, length };
}

/** Consecutive addresses of one family, including both ends. */
export interface AddressSpan {
  readonly family: 4 | 6;
  readonly first: bigint;
  readonly last: bigint;
}

/** Returns the addresses of a range such as `10.42.0.0/16`; null if the text is not a range. */
export function readSpan(text: string): AddressSpan | null {
  const range = readRange(text);
  if (range === null) return null;
  const hostMask = (1n << BigInt((text.includes(':') ? 128 : 32) - range.length)) - 1n;
  return { family: range.family, first: range.bits & ~hostMask, last: range.bits | hostMask };
}

/** False also if one of the texts is invalid. */
export function isInRange(address: string, range: string): boolean {
  const [inner, outer] = [readAddress(address), readSpan(range)];
  return (
    inner !== null && inner.family === outer?.family && outer.first <= inner.bits && inner.bits <= outer.last
  );
}

export function formatAddress({ family, bits }: Address): string {
  return family === 6
    ? formatIpv6(bits)
    : [24n, 16n, 8n, 0n].map((shift) => (bits >> shift) & 255n).join('.');
}

/** Returns the standard form of an address or a range. Other text stays as it is. */
export function canonicalForm(text: string): string {
  const [first = '', length] = text.split('/');
  const address = readAddress(first);
  if (address === null) return text;
  return formatAddress(address) + (length === undefined ? '' : `/${Number(length)}`);
}

/** Kubernetes' names of the address families. */
export const ipFamilies = ['IPv4', 'IPv6'] as const;
export type IpFamily = (typeof ipFamilies)[number];

/** Text that is no address counts as IPv4. */
export function familyOf(address: string): IpFamily {
  return address.includes(':') && readAddress(address)?.family === 6 ? 'IPv6' : 'IPv4';
}

/** Converts ::ffff:a.b.c.d, which a dual-stack socket shows for an IPv4 address, to a.b.c.d. */
export function plainAddress(address: string): string {
  return address.replace(/^::ffff:(?=\d+\.)/i, '');
}

export function isLoopback(address: string): boolean {
  return address === '::1' || address.startsWith('127.');
}

function readIpv4(text: string): bigint | null {
  const parts = text.split('.');
  if (parts.length !== 4 || !parts.every((part) => /^\d{1,10}$/.test(part) && Number(part) < 256))
    return null;
  return parts.reduce((bits, part) => (bits << 8n) | BigInt(part), 0n);
}

function readIpv6(text: string): bigint | null {
  const halves = text.split('::');
  // An embedded IPv4 address is allowed only at the end.
  if (halves.length > 2 || (halves.length === 2 && halves[0]?.includes('.'))) return null;
  const [head, tail] = halves.map(readGroups);
  if (head === null || head === undefined || tail === null) return null;
  const missing = 8 - head.length - (tail?.length ?? 0);
  // A double colon stands for at least one group.
  if (tail === undefined ? missing !== 0 : missing < 1) return null;
  const groups = [...head, ...Array<bigint>(missing).fill(0n), ...(tail ?? [])];
  return groups.reduce((bits, group) => (bits << 16n) | group, 0n);
}

/** Reads groups of 16 bits. The last two may be written as an IPv4 address. */
function readGroups(text: string): readonly bigint[] | null {
  if (text === '') return [];
  const words = text.split(':');
  const last = words.at(-1) as string;
  const four = last.includes('.') ? readIpv4(last) : null;
  const hex = last.includes('.') ? words.slice(0, -1) : words;
  if (last.includes('.') && four === null) return null;
  if (!hex.every((word) => /^[0-9a-fA-F]{1,4}$/.test(word))) return null;
  const groups = hex.map((word) => BigInt(`0x${word}`));
  return four === null ? groups : [...groups, four >> 16n, four & 0xffffn];
}

/**
 * Writes an IPv6 address according to RFC 5952: in lower case, without leading zeros, and with the longest
 * run of zeros left out. If two runs are equally long, the first one is left out.
 */
function formatIpv6(bits: bigint): string {
  const groups = Array.from({ length: 8 }, (_, index) => (bits >> BigInt(112 - 16 * index)) & 0xffffn);
  const words = groups.map((group) => group.toString(16));
  const runs = words.map((_, start) => {
    const end = words.findIndex((word, index) => index >= start && word !== '0');
    return (end < 0 ? words.length : end) - start;
  });
  const longest = Math.max(...runs);
  if (longest < 2) return words.join(':');
  const start = runs.indexOf(longest);
  return `${words.slice(0, start).join(':')}::${words.slice(start + longest).join(':')}`;
}
