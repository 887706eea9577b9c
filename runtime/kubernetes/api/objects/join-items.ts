/**
 * Writes the items of a list as JSON into a few buffers, directly from their stored bytes. In a long list, a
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
 * A buffer has this size, unless one item is larger. For buffers from 256 KiB on, malloc asks the kernel for
 * new memory (`MALLOC_MMAP_THRESHOLD_`), which takes longer than filling them.
 */
const bufferBytes = 192 * 1024;

/**
 * Returns the items with commas between them, in pieces to be sent one after the other. Returns null if an
 * item has no revision, or does not begin with `head`.
 * @param inTypedList the items do not repeat kind and apiVersion
 */
export function joinItems(
  items: readonly StoredItem[],
  head: ObjectHead,
  { inTypedList }: { readonly inTypedList: boolean },
): readonly Uint8Array[] | null {
  const { whole } = head;
  const start = Buffer.concat([inTypedList ? listItemHead : whole, versionStart]);
  const allBytes = items.reduce((sum, { bytes }) => sum + bytes.length + maxAddedBytes, 0);
  const pieces: Uint8Array[] = [];
  let output = Buffer.allocUnsafe(Math.min(allBytes, bufferBytes));
  let at = 0;
  for (const { bytes, revision } of items) {
    if (revision === 0 || bytes.length <= whole.length || whole.compare(bytes, 0, whole.length) !== 0)
      return null;
    const isFirst = at === 0;
    if (at + bytes.length + maxAddedBytes > output.length) {
      pieces.push(output.subarray(0, at));
      output = Buffer.allocUnsafe(Math.max(bufferBytes, bytes.length + maxAddedBytes));
      at = 0;
    }
    if (!isFirst) output[at++] = comma;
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
  return [...pieces, output.subarray(0, at)];
}

/** Returns the position after the last digit. */
function writeDigits(output: Buffer, at: number, number: number): number {
  const digits = String(number);
  for (let index = 0; index < digits.length; index += 1) output[at + index] = digits.charCodeAt(index);
  return at + digits.length;
}
