/**
 * Converts the 64-bit numbers of etcd's messages. Ids of clusters and members become 16 hexadecimal digits. A
 * lease id that exceeds a safe integer becomes null. All other numbers are clamped to the largest safe
 * integer.
 */

/** A 64-bit number as the codec represents it: two 32-bit halves, which may both be signed. */
export interface Long {
  readonly low: number;
  readonly high: number;
  readonly unsigned: boolean;
}

const twoTo32 = 2 ** 32;

/** Converts a revision, a count or a time. Our stores never let these exceed a safe integer. */
export function toNumber(value: Long | number): number {
  if (typeof value === 'number') return value;
  const number = exactOrBeyond(value);
  return Math.max(-Number.MAX_SAFE_INTEGER, Math.min(number, Number.MAX_SAFE_INTEGER));
}

/**
 * The id of a lease. Returns null if the number is negative or exceeds a safe integer, because our stores
 * never grant such a lease.
 */
export function toLeaseId(value: Long | number): number | null {
  const number = typeof value === 'number' ? value : exactOrBeyond(value);
  return Number.isSafeInteger(number) && number >= 0 ? number : null;
}

/**
 * Converts safe integers exactly. A value outside the safe range may be rounded, but the result stays outside
 * that range.
 */
function exactOrBeyond(value: Long): number {
  return (value.unsigned ? value.high >>> 0 : value.high | 0) * twoTo32 + (value.low >>> 0);
}

export function toHexId(value: Long | number): string {
  return toUnsigned(value).toString(16).padStart(16, '0');
}

/** Converts to a BigInt, because the ids of members use all 64 bits. */
export function toUnsigned(value: Long | number): bigint {
  if (typeof value === 'number') return BigInt(value);
  return (BigInt(value.high >>> 0) << 32n) | BigInt(value.low >>> 0);
}

/** @throws RangeError if the id is not 16 hexadecimal digits. */
export function fromHexId(id: string): Long {
  if (!/^[0-9a-f]{16}$/.test(id)) throw new RangeError(`an id must be 16 hexadecimal digits, not ${id}`);
  return {
    low: Number.parseInt(id.slice(8), 16) | 0,
    high: Number.parseInt(id.slice(0, 8), 16) | 0,
    unsigned: true,
  };
}

const nothing = new Uint8Array(0);

/**
 * If a bytes field is absent, the decoder returns an empty `Array`, although the declared type is
 * `Uint8Array`. This function replaces that array with an empty `Uint8Array`.
 */
export function toBytes(value: Uint8Array): Uint8Array {
  return value.length === 0 ? nothing : value;
}
