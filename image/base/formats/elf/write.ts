/**
 * Makes an ELF file a program at fixed addresses, in place: replaces the segment table and the entry point,
 * and removes the section table.
 */
import { decodeRecord, encodeRecord } from '../../../../runtime/base/formats/struct.ts';
import type { Segment } from './file.ts';
import * as layout from './layout.ts';

/** Encodes the segment table (the program headers). */
export function encodeSegments(segments: readonly Segment[]): Uint8Array {
  const table = new Uint8Array(segments.length * layout.programHeaderSize);
  for (const [index, segment] of segments.entries()) {
    const record = encodeRecord(layout.programHeader, layout.programHeaderSize, {
      type: segment.type,
      flags: segment.flags,
      fileOffset: BigInt(segment.fileOffset),
      virtualAddress: BigInt(segment.address),
      physicalAddress: BigInt(segment.address),
      fileSize: BigInt(segment.fileSize),
      memorySize: BigInt(segment.memorySize),
      alignment: BigInt(segment.alignment),
    });
    table.set(record, index * layout.programHeaderSize);
  }
  return table;
}

export interface HeaderChange {
  readonly entry: number;
  readonly segments: readonly Segment[];
}

/**
 * Writes the segments over the old segment table, sets the entry point, and removes the section table, which
 * no loader reads. The caller must make sure that the segments fit: a longer table overwrites the bytes after
 * the old table.
 */
export function rewriteHeaders(bytes: Uint8Array, change: HeaderChange): void {
  const header = decodeRecord(layout.fileHeader, bytes);
  const changed = encodeRecord(layout.fileHeader, layout.fileHeaderSize, {
    ...header,
    type: layout.fileType.fixedProgram,
    entry: BigInt(change.entry),
    programHeaderCount: change.segments.length,
    sectionHeaderOffset: 0n,
    sectionHeaderCount: 0,
    sectionNamesIndex: 0,
  });
  bytes.set(changed, 0);
  bytes.set(encodeSegments(change.segments), Number(header.programHeaderOffset));
}
