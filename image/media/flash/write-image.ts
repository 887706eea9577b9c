/**
 * Writes the pieces of an image to a target and reads them back. The start of the image, with the partition
 * table, is written last. So an incomplete disk has no partition table and does not boot.
 */
import { hash } from 'node:crypto';
import type { ByteRange } from '../../../runtime/base/formats/fat/used.ts';
import { BuildError } from '../../base/build-error.ts';
import { isZero } from '../../builder/disk/write-disk.ts';
import { checkLength } from './check-image.ts';
import type { Piece } from './image-source.ts';
import { cut } from './ranges.ts';
import { maxReadBytes, type Target } from './target.ts';

/** A written part of the target, with the digest of its content. */
export interface WrittenPart extends ByteRange {
  readonly sha256: string;
}

export interface WriteOptions {
  readonly target: Target;
  /** The image's name, for messages. */
  readonly imageName: string;
  readonly imageBytes: number;
  /** The ranges of the image to write. */
  readonly ranges: readonly ByteRange[];
  /** The ranges after the image, which are filled with zeros before the image is written. */
  readonly zeros: readonly ByteRange[];
  readonly signal: AbortSignal;
  /** Called with the number of bytes that have been written, or skipped because they were already zero. */
  readonly onProgress: (doneBytes: number) => void;
}

/** The size of the units in which zeros are detected. */
const unitSize = 65_536;
/**
 * The amount of data that may wait in the kernel's cache. A larger amount would make the progress run ahead
 * of the disk.
 */
const unsyncedBytes = 16 * 2 ** 20;
/** The place of an old partition table, for disks with any sector size. */
const oldTable: ByteRange = { from: 0, to: 2 ** 20 };

/**
 * Returns the written parts, and the number of bytes sent to the device. That number is less than the size
 * of the parts if the target already had zeros where the image has them.
 * @throws BuildError `device`, or `damaged-input` if the image is too short or too long. If the signal
 * aborts, throws its reason.
 */
export async function writeImage(pieces: AsyncIterable<Piece>, options: WriteOptions) {
  const writer = new Writer(options);
  await writer.makeZero({ ...oldTable, to: Math.min(oldTable.to, options.target.sizeBytes) });
  for (const range of options.zeros) await writer.putZeros(range);
  await options.target.sync();
  let head: Piece | null = null;
  let length = 0;
  for await (const piece of pieces) {
    length = piece.at + piece.bytes.length;
    if (length > options.imageBytes) break;
    if (piece.at === 0) head = { at: 0, bytes: Buffer.from(piece.bytes) };
    else await writer.putPiece(piece);
  }
  checkLength(length, options.imageBytes, options.imageName);
  await options.target.sync();
  if (head !== null) await writer.putPiece(head);
  await options.target.sync();
  return { parts: writer.parts, bytes: writer.bytes };
}

class Writer {
  readonly parts: WrittenPart[] = [];
  bytes = 0;
  readonly #options: WriteOptions;
  #unsynced = 0;
  #done = 0;

  constructor(options: WriteOptions) {
    this.#options = options;
  }

  /** Writes the parts of a piece that lie in the ranges. */
  async putPiece({ at, bytes }: Piece): Promise<void> {
    for (const part of cut(this.#options.ranges, { from: at, to: at + bytes.length })) {
      this.#options.signal.throwIfAborted();
      const content = bytes.subarray(part.from - at, part.to - at);
      await this.#putUnits(part.from, content);
      this.#note(part, content);
    }
  }

  async putZeros(range: ByteRange): Promise<void> {
    for (let from = range.from; from < range.to; from += maxReadBytes) {
      this.#options.signal.throwIfAborted();
      const part = { from, to: Math.min(from + maxReadBytes, range.to) };
      await this.makeZero(part);
      this.#note(part, Buffer.alloc(part.to - part.from));
    }
  }

  /**
   * Writes zeros, but only where the target has other data. Reading flash memory is cheaper than writing it,
   * and most of a new card is zero.
   */
  async makeZero({ from, to }: ByteRange): Promise<void> {
    if (this.#options.target.isBlank) return;
    const found = Buffer.allocUnsafe(unitSize);
    for (let at = from; at < to; at += unitSize) {
      const size = Math.min(unitSize, to - at);
      const count = await this.#options.target.read(found.subarray(0, size), at);
      if (count < size || !isZero(found.subarray(0, size))) await this.#write(Buffer.alloc(size), at);
    }
  }

  /**
   * Splits the content into runs of zeros and runs of non-zero data. Each non-zero run is written with one
   * call, and `makeZero` handles the zeros.
   */
  async #putUnits(at: number, content: Buffer): Promise<void> {
    const unitIsZero = (from: number): boolean => isZero(content.subarray(from, from + unitSize));
    for (let from = 0; from < content.length;) {
      const isRunOfZeros = unitIsZero(from);
      let to = from + unitSize;
      while (to < content.length && unitIsZero(to) === isRunOfZeros) to += unitSize;
      to = Math.min(to, content.length);
      if (isRunOfZeros) await this.makeZero({ from: at + from, to: at + to });
      else await this.#write(content.subarray(from, to), at + from);
      from = to;
    }
  }

  async #write(bytes: Buffer, at: number): Promise<void> {
    await this.#options.target.write(bytes, at);
    this.bytes += bytes.length;
    this.#unsynced += bytes.length;
    if (this.#unsynced < unsyncedBytes) return;
    await this.#options.target.sync();
    this.#unsynced = 0;
  }

  #note({ from, to }: ByteRange, content: Uint8Array): void {
    this.parts.push({ from, to, sha256: hash('sha256', content) });
    this.#done += to - from;
    this.#options.onProgress(this.#done);
  }
}

/**
 * Reads back every part and compares it with its digest.
 * @returns whether the data came from the medium, not from this machine's cache.
 * @throws BuildError `device` if a part differs.
 */
export async function compareTarget(
  parts: readonly WrittenPart[],
  options: Pick<WriteOptions, 'target' | 'signal' | 'onProgress'>,
): Promise<boolean> {
  const { target } = options;
  const reader = await target.reader();
  try {
    let done = 0;
    for (const { from, to, sha256 } of parts) {
      options.signal.throwIfAborted();
      if (hash('sha256', await reader.read(from, to - from)) !== sha256)
        throw new BuildError(
          'device',
          `${target.path} does not return the data that was written between ${(from / 2 ** 20).toFixed(1)} and ${(to / 2 ** 20).toFixed(1)} MiB: it is worn out, or smaller than it claims. Use another one.`,
        );
      done += to - from;
      options.onProgress(done);
    }
    return reader.isDirect;
  } finally {
    await reader.close();
  }
}
