/**
 * Represents one part of the old version, such as its root file system. For each piece of the new version,
 * this class finds the range of old bytes that is the best dictionary for zstd. That range can be at a
 * different offset from the piece, because adding a file shifts all later files.
 */
import { hash } from 'node:crypto';
import { type FileHandle, open } from 'node:fs/promises';
import { maxRangeBytes } from '../../../runtime/machine/updates/patch-format.ts';
import { pieces } from '../disk/write-disk.ts';

/** The file system stores files in blocks of this size, so unchanged files have the same blocks. */
const blockBytes = 4096;
/**
 * The range at the expected offset is preferred. Another range is chosen only if its lead in matching blocks
 * is greater than this number.
 */
const toleratedBlocks = 16;

export interface OldRange {
  readonly offset: number;
  readonly bytes: Buffer;
}

/** A block that occurs in the new piece, and exactly once in the old part. */
interface EqualBlock {
  readonly oldOffset: number;
  /** The old offset minus the new one. */
  readonly shift: number;
}

export class OldPart implements AsyncDisposable {
  readonly #file: FileHandle;
  readonly #sizeBytes: number;
  /** The offset of each block by its digest; null if the block occurs more than once. */
  readonly #offsets: ReadonlyMap<string, number | null>;
  /** The `shift` of the last equal block so far. The next piece has probably moved by the same distance. */
  #shift = 0;

  private constructor(file: FileHandle, sizeBytes: number, offsets: ReadonlyMap<string, number | null>) {
    this.#file = file;
    this.#sizeBytes = sizeBytes;
    this.#offsets = offsets;
  }

  static async open(file: string): Promise<OldPart> {
    const offsets = new Map<string, number | null>();
    let size = 0;
    for await (const { at, piece } of pieces(file)) {
      for (const { offset, digest } of blocksOf(piece)) {
        offsets.set(digest, offsets.has(digest) ? null : at + offset);
      }
      size = at + piece.length;
    }
    return new OldPart(await open(file), size, offsets);
  }

  /**
   * Returns a range that is equal to the piece, or else the range that contains the most blocks of the piece.
   * Call this method for all pieces in their order.
   * @param at the offset of the piece in the new part
   */
  async rangeFor(piece: Uint8Array, at: number): Promise<OldRange> {
    const equal = this.#equalBlocks(piece, at);
    const same = await this.#read(at + (equal[0]?.shift ?? this.#shift), piece.length);
    this.#shift = equal.at(-1)?.shift ?? this.#shift;
    if (same.bytes.equals(piece)) return same;
    const usual = at + this.#shift + piece.length / 2;
    const middle = chooseMiddle(
      equal.map(({ oldOffset }) => oldOffset),
      usual,
    );
    return this.#read(middle - maxRangeBytes / 2, maxRangeBytes);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#file.close();
  }

  #equalBlocks(piece: Uint8Array, at: number): EqualBlock[] {
    return blocksOf(piece).flatMap(({ offset, digest }) => {
      const oldOffset = this.#offsets.get(digest) ?? null;
      return oldOffset === null ? [] : [{ oldOffset, shift: oldOffset - (at + offset) }];
    });
  }

  /** Reads a range. If the range extends beyond either end of the part, it is shifted to fit. */
  async #read(offset: number, length: number): Promise<OldRange> {
    const start = Math.floor(Math.max(0, Math.min(offset, this.#sizeBytes - length)));
    const { buffer, bytesRead } = await this.#file.read(Buffer.alloc(length), 0, length, start);
    return { offset: start, bytes: buffer.subarray(0, bytesRead) };
  }
}

/**
 * Returns the middle of the range with the most equal blocks. Returns `usual` instead if the range around
 * `usual` has almost as many.
 */
function chooseMiddle(oldOffsets: readonly number[], usual: number): number {
  const sorted = oldOffsets.toSorted((a, b) => a - b);
  const countFrom = (start: number): number =>
    sorted.filter((offset) => offset >= start && offset < start + maxRangeBytes).length;
  let [best, bestCount] = [usual, countFrom(usual - maxRangeBytes / 2) + toleratedBlocks];
  for (let first = 0, end = 0; first < sorted.length; first += 1) {
    while (end < sorted.length && sorted[end]! < sorted[first]! + maxRangeBytes) end += 1;
    if (end - first <= bestCount) continue;
    bestCount = end - first;
    best = (sorted[first]! + sorted[end - 1]! + blockBytes) / 2;
  }
  return best;
}

function blocksOf(content: Uint8Array): { readonly offset: number; readonly digest: string }[] {
  const blocks = [];
  for (let offset = 0; offset + blockBytes <= content.length; offset += blockBytes) {
    const block = content.subarray(offset, offset + blockBytes);
    blocks.push({ offset, digest: hash('sha1', block, 'base64') });
  }
  return blocks;
}
