/** Compares ranges of addresses. Pure. */

interface Range {
  readonly family: 4 | 6;
  readonly bits: bigint;
  readonly length: number;
}

/** Whether the address `part.bits` is in the range `whole`. */
export function isWithin(part: Range, whole: Range): boolean {
  const width = whole.family === 4 ? 32 : 128;
  // If an IPv4 range is written in IPv6 form, its prefix length is relative to the 128 bits of IPv6.
  const length = whole.family === 4 && whole.length > 32 ? whole.length - 96 : whole.length;
  const hostBits = BigInt(width - length);
  return part.family === whole.family && part.bits >> hostBits === whole.bits >> hostBits;
}
