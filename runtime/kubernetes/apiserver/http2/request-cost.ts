/** Estimates the memory that a running request takes, for the budget of the listener. Pure. */

const objectBytes = 4 * 1024;
const usualHeaderBytes = 8 * 1024;
/** Headers can be copied when they are joined, parsed, or quoted in an answer. This matters for long ones. */
const headerCopies = 4;

/** Counts as HPACK does. (RFC 7541, 4.1) */
export function headerBytesOf(rawHeaders: readonly string[]): number {
  return rawHeaders.reduce((sum, text) => sum + text.length + 16, 0);
}

export function requestCost(headerBytes: number): number {
  return objectBytes + headerBytes * (headerBytes > usualHeaderBytes ? headerCopies : 1);
}
