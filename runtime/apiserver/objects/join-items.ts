/**
 * Writes the items of a list as JSON into one buffer, directly from their stored bytes. In a long list, a
 * buffer for each part of each item would take longer than everything else. Pure.
 */
import { listItemHead, type ObjectHead } from './object-bytes.ts';

export interface StoredItem {
  readonly bytes: Uint8Array;
  /** 0 for an object that is not stored, and has no resource version. */
  readonly revision: number;
}

const versionStart = Buffer.from('"resourceVersion":"');
const [comma, quote, closingBrace] = Buffer.from(',"}') as unknown as [number, number, number];
/** The most that an item grows: by a comma before it, and by its resource version with a comma after it. */
const maxAddedBytes = 1 + versionStart.length + String(Number.MAX_SAFE_INTEGER).length + 2;

/**
 * Returns the items with commas between them. Returns null if an item has no revision, or does not begin with
 * `head`.
 * @param inTypedList the items do not repeat kind and apiVersion
 */
export function joinItems(
  items: readonly StoredItem[],
  head: ObjectHead,
  { inTypedList }: { readonly inTypedList: boolean },
): Uint8Array | null {
  const { whole } = head;
  const start = Buffer.concat([inTypedList ? listItemHead : whole, versionStart]);
  const output = Buffer.allocUnsafe(items.reduce((sum, { bytes }) => sum + bytes.length + maxAddedBytes, 0));
  let at = 0;
  for (const { bytes, revision } of items) {
    if (revision === 0 || bytes.length <= whole.length || whole.compare(bytes, 0, whole.length) !== 0)
      return null;
    if (at > 0) output[at++] = comma;
    output.set(start, at);
    at = writeDigits(output, at + start.length, revision);
    output[at++] = quote;
    // Metadata without any other field needs no comma.
    if (bytes[whole.length] !== closingBrace) output[at++] = comma;
    output.set(
      new Uint8Array(bytes.buffer, bytes.byteOffset + whole.length, bytes.length - whole.length),
      at,
    );
    at += bytes.length - whole.length;
  }
  return output.subarray(0, at);
}

/** Returns the position after the last digit. */
function writeDigits(output: Buffer, at: number, number: number): number {
  const digits = String(number);
  for (let index = 0; index < digits.length; index += 1) output[at + index] = digits.charCodeAt(index);
  return at + digits.length;
}
