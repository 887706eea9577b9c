/** Compares each byte with the next in native code. A loop over a whole segment would delay each start. */
export function isAllZero(bytes: Uint8Array): boolean {
  return (bytes[0] ?? 0) === 0 && Buffer.compare(bytes.subarray(1), bytes.subarray(0, -1)) === 0;
}
