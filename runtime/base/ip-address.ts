/**
 * Reads IP addresses and ranges. IPv4 addresses may have leading zeros, because Kubernetes still uses the
 * lenient rules of older Go versions. (k8s.io/utils/net) Pure.
 */

interface Address {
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
