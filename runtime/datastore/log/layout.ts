/**
 * The format of the log on disk. A segment file consists of a header and frames, and is padded with zeros to
 * its full size. A frame contains everything that one sync makes durable: a header and the records of all
 * batches that shared the sync. All numbers are little-endian; frames start at multiples of 8.
 */

export interface Field {
  readonly offset: number;
  readonly size: 1 | 4 | 8;
}

export const SEGMENT_MAGIC = 0x474f4c5456495254n; // "TRIVTLOG" in the file's byte order
export const FORMAT_VERSION = 1;
export const SEGMENT_HEADER_BYTES = 40;
export const segmentHeader = {
  magic: { offset: 0, size: 8 },
  version: { offset: 8, size: 4 },
  /** CRC-32 of this header, with zeros in place of the checksum. */
  checksum: { offset: 12, size: 4 },
  /** Increases by one with each segment. */
  sequence: { offset: 16, size: 8 },
  /**
   * A random number that is included in the checksum of every frame, so that bytes of another segment are
   * never mistaken for a frame.
   */
  nonce: { offset: 24, size: 8 },
  reserved: { offset: 32, size: 8 },
} as const satisfies Record<string, Field>;

export const FRAME_MAGIC = 0x454d5246; // "FRME"
export const FRAME_HEADER_BYTES = 24;
export const FRAME_ALIGNMENT = 8;
export const frameHeader = {
  magic: { offset: 0, size: 4 },
  /** CRC-32 of the nonce, the frame's offset in the file, the rest of this header and the payload. */
  checksum: { offset: 4, size: 4 },
  /** Increases by one with each frame, across segments. */
  number: { offset: 8, size: 8 },
  payloadBytes: { offset: 16, size: 4 },
  recordCount: { offset: 20, size: 4 },
} as const satisfies Record<string, Field>;

export const RECORD_HEADER_BYTES = 24;
export const recordHeader = {
  kind: { offset: 0, size: 1 },
  /** The kind of an entry; for a base, whether it replaces the log. */
  variant: { offset: 1, size: 1 },
  bodyBytes: { offset: 4, size: 4 },
  /** The index of an entry or a base; for a hard state, the commit index. */
  index: { offset: 8, size: 8 },
  term: { offset: 16, size: 8 },
} as const satisfies Record<string, Field>;

/**
 * A base is the position after which the log starts. The body of a record is the hard state's vote (empty if
 * none), the base's configuration, or the entry's data.
 */
export const RecordKind = { hardState: 1, base: 2, entry: 3 } as const;
export const BaseVariant = { keepsLaterEntries: 0, replacesLog: 1 } as const;
export const EntryVariant = { command: 0, configuration: 1, empty: 2 } as const;

export function putField(bytes: Buffer, start: number, field: Field, value: number | bigint): void {
  const at = start + field.offset;
  if (field.size === 8) bytes.writeBigUInt64LE(BigInt(value), at);
  else if (field.size === 4) bytes.writeUInt32LE(Number(value), at);
  else bytes.writeUInt8(Number(value), at);
}

/**
 * Reads a field as a number. This is exact for 8-byte fields too, because indexes, terms and counts stay far
 * below 2^53.
 */
export function getField(bytes: Buffer, start: number, field: Field): number {
  const at = start + field.offset;
  if (field.size === 8) return Number(bytes.readBigUInt64LE(at));
  return field.size === 4 ? bytes.readUInt32LE(at) : bytes.readUInt8(at);
}

export function getWideField(bytes: Buffer, start: number, field: Field & { readonly size: 8 }): bigint {
  return bytes.readBigUInt64LE(start + field.offset);
}

export function alignUp(offset: number): number {
  return Math.ceil(offset / FRAME_ALIGNMENT) * FRAME_ALIGNMENT;
}

/**
 * Like `Buffer.alloc`, but small buffers come from Node's pool, which saves work for the garbage collector.
 */
export function zeroBytes(length: number): Buffer {
  return Buffer.allocUnsafe(length).fill(0);
}
