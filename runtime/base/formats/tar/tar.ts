/**
 * Encodes the headers of a tar archive, and computes the zeros after the content. The caller writes the
 * content.
 */

import { encodeRecord } from '../struct.ts';
import * as layout from './layout.ts';
import { encodePath } from './names.ts';

export interface TarFile {
  readonly name: string;
  readonly sizeBytes: number;
  /** Seconds since 1970. */
  readonly modifiedAt: number;
}

/** The fields of any header. `kind` and `magic` are values from layout.ts. */
export interface TarHeader extends TarFile {
  readonly kind: string;
  readonly magic: string;
  readonly mode: number;
  readonly userId: number;
  readonly groupId: number;
  /** The target of a link, or an empty text. */
  readonly target: string;
}

/**
 * Encodes the header for an archive that contains a single file. The archive has the old GNU format, which
 * Google's importer requires.
 */
export function encodeHeader(file: TarFile): Uint8Array {
  const common = { kind: layout.kinds.file, magic: layout.gnuMagic, mode: 0o644 };
  return encodeFullHeader({ ...file, ...common, userId: 0, groupId: 0, target: '' });
}

export function encodeFullHeader(header: TarHeader): Uint8Array {
  const record = {
    name: encodePath(header.name),
    mode: octal(header.mode, 8),
    user: octal(header.userId, 8),
    group: octal(header.groupId, 8),
    size: octal(header.sizeBytes, 12),
    modifiedAt: octal(header.modifiedAt, 12),
    // The checksum is computed as if its own field contained spaces.
    checksum: Buffer.from(' '.repeat(8)),
    kind: Buffer.from(header.kind),
    target: encodePath(header.target),
    magic: Buffer.from(header.magic),
    prefix: Buffer.alloc(0),
  };
  const draft = encodeRecord(layout.header, layout.blockSize, record);
  const sum = draft.reduce((total, byte) => total + byte, 0);
  const checksum = Buffer.from(`${sum.toString(8).padStart(6, '0')}\0 `);
  return encodeRecord(layout.header, layout.blockSize, { ...record, checksum });
}

/** The number of zeros after the content of an entry. */
export function paddingBytes(sizeBytes: number): number {
  return (layout.blockSize - (sizeBytes % layout.blockSize)) % layout.blockSize;
}

/** The number of zeros after the content, including the end of the archive. */
export function trailerBytes(sizeBytes: number): number {
  const written = layout.blockSize + sizeBytes;
  return Math.ceil((written + 2 * layout.blockSize) / layout.recordSize) * layout.recordSize - written;
}

/**
 * Encodes a number as octal digits. A number that does not fit, such as a size of 8 GiB, is written in binary
 * with the first bit set, as GNU tar does.
 */
function octal(value: number, width: number): Uint8Array {
  const digits = value.toString(8);
  if (digits.length < width) return Buffer.from(`${digits.padStart(width - 1, '0')}\0`);
  const bytes = Buffer.alloc(width);
  bytes.writeBigUInt64BE(BigInt(value), width - 8);
  bytes[0] = 0x80;
  return bytes;
}
