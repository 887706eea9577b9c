/**
 * Unpacks a Git pack in memory (gitformat-pack). Each object's id is computed from its content, so a server
 * cannot change an object unnoticed. Sizes are checked against the limits before memory is allocated. Pure.
 */
import { createHash } from 'node:crypto';
import { inflateSync } from 'node:zlib';
import { requireWithin } from './limits.ts';
import { SourceError } from './source-error.ts';

export interface GitObject {
  readonly type: 'commit' | 'tree' | 'blob' | 'tag';
  readonly content: Buffer;
}

/** Objects by their id. */
export type GitObjects = ReadonlyMap<string, GitObject>;

interface Entry {
  readonly offset: number;
  readonly content: Buffer;
}

/**
 * An entry is a whole object, or a delta against a base object. A delta names its base by offset or by id.
 */
type Head = { readonly type: GitObject['type'] } | { readonly base: number | string };

/** Counts bytes that are about to be allocated. Throws above the limit. */
type Reserve = (sizeBytes: number) => void;

const headerBytes = 12;
const types = { 1: 'commit', 2: 'tree', 3: 'blob', 4: 'tag' } as const;
const [offsetDelta, idDelta] = [6, 7];

/** @throws SourceError */
export function readPack(pack: Buffer): GitObjects {
  let unpackedBytes = 0;
  const reserve: Reserve = (sizeBytes) => {
    unpackedBytes += sizeBytes;
    requireWithin('unpackedBytes', unpackedBytes);
  };
  try {
    return resolve(readEntries(pack, reserve), reserve);
  } catch (cause) {
    if (cause instanceof SourceError) throw cause;
    throw new SourceError('The Git server has sent a damaged pack: check the server and the proxy.', {
      cause,
    });
  }
}

function readEntries(pack: Buffer, reserve: Reserve): readonly (Entry & Head)[] {
  if (pack.toString('latin1', 0, 4) !== 'PACK') throw new RangeError('the pack has no header');
  const count = pack.readUInt32BE(8);
  requireWithin('entries', count);
  const cursor = new Cursor(pack, headerBytes);
  return Array.from({ length: count }, () => {
    const offset = cursor.at;
    const first = cursor.byte();
    const sizeBytes = (first & 0x0f) + (first & 0x80 ? cursor.size() * 16 : 0);
    const head = readHead(cursor, (first >> 4) & 7, offset);
    reserve(sizeBytes);
    return { ...head, offset, content: cursor.inflate(sizeBytes) };
  });
}

function readHead(cursor: Cursor, code: number, offset: number): Head {
  if (code === offsetDelta) return { base: offset - cursor.distance() };
  if (code === idDelta) return { base: cursor.bytes(20).toString('hex') };
  if (!Object.hasOwn(types, code)) throw new RangeError('an entry has an unknown type');
  return { type: types[code as keyof typeof types] };
}

/** Applies each delta as soon as its base is known. Deltas without a base are left out. */
function resolve(entries: readonly (Entry & Head)[], reserve: Reserve): GitObjects {
  const deltas = Map.groupBy(entries, (entry) => ('base' in entry ? entry.base : null));
  const known = entries.flatMap((entry) => ('type' in entry ? [entry] : []));
  const objects = new Map<string, GitObject>();
  // The loop also visits the entries that it appends.
  for (const { type, content, offset } of known) {
    const id = createHash('sha1').update(`${type} ${content.length}\0`).update(content).digest('hex');
    objects.set(id, { type, content });
    for (const base of [offset, id]) {
      for (const delta of deltas.get(base) ?? [])
        known.push({ type, offset: delta.offset, content: applyDelta(content, delta.content, reserve) });
      deltas.delete(base);
    }
  }
  return objects;
}

function applyDelta(base: Buffer, delta: Buffer, reserve: Reserve): Buffer {
  const cursor = new Cursor(delta, 0);
  if (cursor.size() !== base.length) throw new RangeError('a delta does not match the size of its base');
  const sizeBytes = cursor.size();
  reserve(sizeBytes);
  const result = Buffer.alloc(sizeBytes);
  for (let length = 0; cursor.at < delta.length;) {
    const command = cursor.byte();
    const isCopy = (command & 0x80) !== 0;
    const from = isCopy ? cursor.sparse(command & 0x0f) : 0;
    const piece = isCopy
      ? base.subarray(from, from + (cursor.sparse((command >> 4) & 7) || 0x10000))
      : cursor.bytes(command);
    result.set(piece, length);
    length += piece.length;
  }
  return result;
}

/** Reads the numbers of a pack. Throws `RangeError` at the end of the bytes. */
class Cursor {
  readonly #bytes: Buffer;
  at: number;

  constructor(bytes: Buffer, at: number) {
    this.#bytes = bytes;
    this.at = at;
  }

  byte(): number {
    return this.#bytes.readUInt8(this.at++);
  }

  bytes(length: number): Buffer {
    this.at += length;
    return this.#bytes.subarray(this.at - length, this.at);
  }

  /** Reads seven bits from each byte, the lowest first. */
  size(): number {
    for (let value = 0, factor = 1; factor < Number.MAX_SAFE_INTEGER; factor *= 128) {
      const byte = this.byte();
      value += (byte & 0x7f) * factor;
      if (byte < 0x80) return value;
    }
    throw new RangeError('a size is too long');
  }

  /** Reads seven bits from each byte, the highest first. As in Git, one is added before each shift. */
  distance(): number {
    for (let value = -1; ;) {
      const byte = this.byte();
      value = (value + 1) * 128 + (byte & 0x7f);
      if (byte < 0x80) return value;
    }
  }

  /**
   * Reads a number of up to four bytes. The mask has one bit for each byte that is stored; the bytes that are
   * not stored are 0.
   */
  sparse(mask: number): number {
    let value = 0;
    for (let place = 0; place < 4; place += 1) if (mask & (1 << place)) value += this.byte() * 256 ** place;
    return value;
  }

  inflate(sizeBytes: number): Buffer {
    // Without `chunkSize`, each small object would keep 16 KiB allocated.
    const options = { info: true, maxOutputLength: sizeBytes + 1, chunkSize: Math.max(64, sizeBytes + 1) };
    const { buffer, engine } = inflateSync(this.#bytes.subarray(this.at), options) as unknown as Inflated;
    if (buffer.length !== sizeBytes)
      throw new RangeError('the size of an entry differs from its declared size');
    this.at += engine.bytesWritten;
    return buffer;
  }
}

/** The result of zlib with the option `info`. `bytesWritten` counts the compressed bytes that were used. */
interface Inflated {
  readonly buffer: Buffer;
  readonly engine: { readonly bytesWritten: number };
}
