/**
 * Writes IP addresses in one normal form. Otherwise, two spellings of an address would become two elements of
 * an nftables map. Pure.
 */
import { isIPv4 } from 'node:net';
import {
  type Address as AddressBits,
  formatAddress,
  isInRange,
  readAddress,
  readRange,
} from '../../base/ip-address.ts';

/** The address families, by their names in `nft`. */
export type Family = 'ip' | 'ip6';

export interface Address {
  readonly family: Family;
  /** In the standard form, as the API and the kernel write it. */
  readonly text: string;
}

/** Returns null if the text is not an IP address. */
export function normalAddress(text: string): Address | null {
  // A fast path for the usual case, because there can be thousands of endpoints.
  if (isIPv4(text)) return { family: 'ip', text };
  const address = readAddress(text);
  return address === null ? null : write(address);
}

export interface Range extends Address {
  /** The length of the prefix. */
  readonly length: number;
}

/** Clears the bits after the prefix. Returns null if the text is not a range such as `10.42.1.0/24`. */
export function normalRange(text: string): Range | null {
  const range = readRange(text);
  if (range === null) return null;
  const rest = BigInt((range.family === 4 ? 32 : 128) - range.length);
  return { ...write({ ...range, bits: (range.bits >> rest) << rest }), length: range.length };
}

/** Returns the first address of the range plus `distance`. Null if the range is invalid or too small. */
export function addressInRange(text: string, distance: number): string | null {
  const range = readRange(text);
  if (range === null) return null;
  const rest = BigInt((range.family === 4 ? 32 : 128) - range.length);
  if (BigInt(distance) >> rest !== 0n) return null;
  return write({ ...range, bits: ((range.bits >> rest) << rest) + BigInt(distance) }).text;
}

/** Whether `inner` is a part of `outer`, or equal to it. */
export function contains(outer: Range, inner: Range): boolean {
  if (outer.family !== inner.family || outer.length > inner.length) return false;
  return normalRange(`${inner.text}/${outer.length}`)?.text === outer.text;
}

function write(address: AddressBits): Address {
  return { family: address.family === 4 ? 'ip' : 'ip6', text: formatAddress(address) };
}

export function isInRanges(address: string, ranges: readonly string[]): boolean {
  return ranges.some((range) => isInRange(address, range));
}

/** Returns the distinct addresses of each family that has any. Leaves out invalid texts. */
export function byFamily(texts: readonly string[]): readonly (readonly [Family, readonly string[]])[] {
  const groups = Map.groupBy(
    texts.flatMap((text) => normalAddress(text) ?? []),
    ({ family }) => family,
  );
  return [...groups].map(([family, own]) => [family, [...new Set(own.map(({ text }) => text))]]);
}
