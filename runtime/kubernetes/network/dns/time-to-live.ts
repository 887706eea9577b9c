/** Reads and lowers the TTLs of an answer: the times for which its records are valid. Pure. */
import { extensionType, headerBytes } from './message.ts';

/** Returns the offsets of all TTLs in an answer. Null if the answer is damaged. */
export function findTimes(message: Buffer): readonly number[] | null {
  try {
    let at = headerBytes;
    for (let left = message.readUInt16BE(4); left > 0; left -= 1) at = skipName(message, at) + 4;
    const positions: number[] = [];
    const records = message.readUInt16BE(6) + message.readUInt16BE(8) + message.readUInt16BE(10);
    for (let left = records; left > 0; left -= 1) {
      at = skipName(message, at);
      // The EDNS record has flags in this field instead of a TTL.
      if (message.readUInt16BE(at) !== extensionType) positions.push(at + 4);
      at += 10 + message.readUInt16BE(at + 8);
    }
    return at <= message.length ? positions : null;
  } catch (error) {
    if (error instanceof RangeError) return null;
    throw error;
  }
}

/** Returns the shortest TTL in seconds; 0 if the answer has no records. */
export function minTime(message: Buffer, positions: readonly number[]): number {
  return positions.length === 0
    ? 0
    : Math.min(...positions.map((position) => message.readUInt32BE(position)));
}

/** Returns a copy of the answer with another id, and with TTLs that are lowered by `seconds`. */
export function agedCopy(message: Buffer, positions: readonly number[], id: number, seconds: number): Buffer {
  const copy = Buffer.from(message);
  copy.writeUInt16BE(id, 0);
  for (const position of positions)
    copy.writeUInt32BE(Math.max(0, copy.readUInt32BE(position) - seconds), position);
  return copy;
}

function skipName(message: Buffer, start: number): number {
  let at = start;
  for (;;) {
    const length = message.readUInt8(at);
    if (length >= 0xc0) return at + 2;
    at += 1 + length;
    if (length === 0) return at;
  }
}
