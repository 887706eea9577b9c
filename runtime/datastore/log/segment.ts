/**
 * Encodes and decodes segment files: the header and the frames. A frame's checksum covers its offset and the
 * segment's nonce, so that an entry's data is never mistaken for a frame, whatever it contains.
 */
import { crc32 } from 'node:zlib';
import {
  alignUp,
  FORMAT_VERSION,
  FRAME_ALIGNMENT,
  FRAME_HEADER_BYTES,
  FRAME_MAGIC,
  frameHeader,
  getField,
  getWideField,
  putField,
  SEGMENT_HEADER_BYTES,
  SEGMENT_MAGIC,
  segmentHeader,
  zeroBytes,
} from './layout.ts';
import { decodeRecords, encodeRecord, type LogRecord } from './records.ts';

export interface SegmentHeader {
  readonly sequence: number;
  readonly nonce: bigint;
}

export interface Frame {
  readonly number: number;
  readonly records: readonly LogRecord[];
  /** Where the next frame starts. */
  readonly end: number;
}

export type HeaderResult =
  | { readonly kind: 'ok'; readonly header: SegmentHeader }
  | { readonly kind: 'otherVersion'; readonly version: number }
  | { readonly kind: 'bad' };

export function encodeSegmentHeader({ sequence, nonce }: SegmentHeader): Buffer {
  const bytes = Buffer.alloc(SEGMENT_HEADER_BYTES);
  putField(bytes, 0, segmentHeader.magic, SEGMENT_MAGIC);
  putField(bytes, 0, segmentHeader.version, FORMAT_VERSION);
  putField(bytes, 0, segmentHeader.sequence, sequence);
  putField(bytes, 0, segmentHeader.nonce, nonce);
  putField(bytes, 0, segmentHeader.checksum, crc32(bytes));
  return bytes;
}

export function decodeSegmentHeader(segment: Buffer): HeaderResult {
  if (segment.length < SEGMENT_HEADER_BYTES) return { kind: 'bad' };
  const bytes = Buffer.from(segment.subarray(0, SEGMENT_HEADER_BYTES));
  if (getWideField(bytes, 0, segmentHeader.magic) !== SEGMENT_MAGIC) return { kind: 'bad' };
  const checksum = getField(bytes, 0, segmentHeader.checksum);
  putField(bytes, 0, segmentHeader.checksum, 0);
  if (crc32(bytes) !== checksum) return { kind: 'bad' };
  const version = getField(bytes, 0, segmentHeader.version);
  if (version !== FORMAT_VERSION) return { kind: 'otherVersion', version };
  const sequence = getField(bytes, 0, segmentHeader.sequence);
  return { kind: 'ok', header: { sequence, nonce: getWideField(bytes, 0, segmentHeader.nonce) } };
}

/**
 * Encodes these records as a frame for this offset in the segment. The frame is padded so that the next one
 * is aligned.
 */
export function encodeFrame(
  nonce: bigint,
  frameOffset: number,
  number: number,
  records: readonly LogRecord[],
): Buffer {
  const bodies = records.map(encodeRecord);
  const payloadBytes = bodies.reduce((sum, body) => sum + body.length, 0);
  const bytes = zeroBytes(alignUp(FRAME_HEADER_BYTES + payloadBytes));
  putField(bytes, 0, frameHeader.magic, FRAME_MAGIC);
  putField(bytes, 0, frameHeader.number, number);
  putField(bytes, 0, frameHeader.payloadBytes, payloadBytes);
  putField(bytes, 0, frameHeader.recordCount, records.length);
  let offset = FRAME_HEADER_BYTES;
  for (const body of bodies) {
    bytes.set(body, offset);
    offset += body.length;
  }
  const checked = bytes.subarray(0, FRAME_HEADER_BYTES + payloadBytes);
  putField(bytes, 0, frameHeader.checksum, frameChecksum(nonce, frameOffset, checked));
  return bytes;
}

/** The frame at this offset, or null if there is no valid one. */
export function decodeFrame(segment: Buffer, nonce: bigint, frameOffset: number): Frame | null {
  if (frameOffset + FRAME_HEADER_BYTES > segment.length) return null;
  if (getField(segment, frameOffset, frameHeader.magic) !== FRAME_MAGIC) return null;
  const payloadBytes = getField(segment, frameOffset, frameHeader.payloadBytes);
  const payloadEnd = frameOffset + FRAME_HEADER_BYTES + payloadBytes;
  if (payloadEnd > segment.length) return null;
  const checksum = getField(segment, frameOffset, frameHeader.checksum);
  if (frameChecksum(nonce, frameOffset, segment.subarray(frameOffset, payloadEnd)) !== checksum) return null;
  const payload = segment.subarray(frameOffset + FRAME_HEADER_BYTES, payloadEnd);
  const records = decodeRecords(payload, getField(segment, frameOffset, frameHeader.recordCount));
  if (records === null) return null;
  return { number: getField(segment, frameOffset, frameHeader.number), records, end: alignUp(payloadEnd) };
}

/** The first valid frame at or after this offset, or null. */
export function findFrame(segment: Buffer, nonce: bigint, from: number): Frame | null {
  const magic = Buffer.alloc(4);
  magic.writeUInt32LE(FRAME_MAGIC);
  for (let at = segment.indexOf(magic, from); at !== -1; at = segment.indexOf(magic, at + 1)) {
    if (at % FRAME_ALIGNMENT !== 0) continue;
    const frame = decodeFrame(segment, nonce, at);
    if (frame !== null) return frame;
  }
  return null;
}

function frameChecksum(nonce: bigint, frameOffset: number, bytes: Buffer): number {
  const seed = zeroBytes(16);
  seed.writeBigUInt64LE(nonce, 0);
  seed.writeBigUInt64LE(BigInt(frameOffset), 8);
  const { offset, size } = frameHeader.checksum;
  const before = crc32(bytes.subarray(0, offset), crc32(seed));
  return crc32(bytes.subarray(offset + size), before);
}
