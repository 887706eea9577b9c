/** Applies a selection of a machine's recorded writes to a copy of one partition. */
import { closeSync, openSync, readFileSync, writeFileSync, writeSync } from 'node:fs';
import type { Piece } from './disk-after-cut.ts';
import { batchesOf } from './every-cut.ts';
import { sectorBytes } from './layout.ts';
import { readWriteLog } from './write-log.ts';

export interface ReplayOptions {
  readonly logFile: string;
  /** The partition's first sector on the disk. */
  readonly firstSector: number;
  /** The partition's content before the first write of the log. */
  readonly before: Buffer;
  /** The file for the copy. */
  readonly file: string;
}

export class PartitionReplay {
  readonly file: string;
  readonly #log: Buffer;
  readonly #firstSector: number;
  /** The partition's content before the first of `batches`. */
  readonly #before: Buffer;
  #batches: readonly (readonly Piece[])[];

  constructor({ logFile, firstSector, before, file }: ReplayOptions) {
    this.file = file;
    this.#log = readFileSync(logFile);
    this.#firstSector = firstSector;
    this.#before = Buffer.from(before);
    const isInside = (piece: Piece): boolean =>
      this.offsetOf(piece) >= 0 && this.offsetOf(piece) < before.length;
    this.#batches = batchesOf(
      readWriteLog(logFile).filter((entry) => entry.kind !== 'write' || isInside(entry)),
    );
    writeFileSync(file, before);
  }

  /** The sectors that were written to the partition, in batches. Each flush ends a batch. */
  get batches(): readonly (readonly Piece[])[] {
    return this.#batches;
  }

  /** Applies the first `count` batches permanently, and removes them from `batches`. */
  skip(count: number): void {
    for (const piece of this.#batches.slice(0, count).flat())
      this.dataOf(piece).copy(this.#before, this.offsetOf(piece));
    this.#batches = this.#batches.slice(count);
    writeFileSync(this.file, this.#before);
  }

  /** Changes `file` so that exactly these pieces of `batches` are applied to it. */
  store(pieces: readonly Piece[]): void {
    const descriptor = openSync(this.file, 'r+');
    try {
      for (const piece of this.#batches.flat())
        writeSync(descriptor, this.#before, this.offsetOf(piece), sectorBytes, this.offsetOf(piece));
      for (const piece of pieces)
        writeSync(descriptor, this.dataOf(piece), 0, sectorBytes, this.offsetOf(piece));
    } finally {
      closeSync(descriptor);
    }
  }

  /** The sector's offset in the partition, in bytes. */
  offsetOf({ sector }: Piece): number {
    return (sector - this.#firstSector) * sectorBytes;
  }

  dataOf({ dataOffset }: Piece): Buffer {
    return this.#log.subarray(dataOffset, dataOffset + sectorBytes);
  }
}
