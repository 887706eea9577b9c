/**
 * Keeps one spare segment ready: a file filled with zeros. Its blocks are already allocated, so appending
 * cannot fail for lack of space. Syncs are faster too, because appending does not change the file's size.
 */

import { join } from 'node:path';
import type { FileLayer, LogFile } from './files.ts';
import { SPARE_NAME } from './names.ts';
import { isAllZero } from './zeros.ts';

const CHUNK_BYTES = 256 * 1024;

export interface SpareSegment {
  readonly file: LogFile;
  readonly bytes: number;
}

export class SpareSegments {
  readonly #files: FileLayer;
  readonly #path: string;
  readonly #bytes: number;
  #making: Promise<SpareSegment> | null = null;

  constructor(files: FileLayer, directory: string, bytes: number) {
    this.#files = files;
    this.#path = join(directory, SPARE_NAME);
    this.#bytes = bytes;
  }

  get path(): string {
    return this.#path;
  }

  /** Starts to create the spare segment if there is none. If this fails, `take` tries again. */
  prepare(): void {
    if (this.#making !== null) return;
    this.#making = this.#findOrMake(this.#bytes);
    this.#making.catch(() => undefined);
  }

  /**
   * Returns a segment of at least this many bytes. Throws the file system's error, for example if the disk is
   * full.
   */
  async take(minBytes: number): Promise<SpareSegment> {
    this.prepare();
    const making = this.#making!;
    this.#making = null;
    // If the preparation failed, try again: there may be space now.
    const spare = await making.catch(() => this.#findOrMake(minBytes));
    if (spare.bytes >= minBytes) return spare;
    await spare.file.close();
    return this.#make(minBytes);
  }

  /** Waits for the preparation and closes its file. */
  async close(): Promise<void> {
    const spare = await this.#making?.catch(() => null);
    this.#making = null;
    await spare?.file.close();
  }

  async #findOrMake(bytes: number): Promise<SpareSegment> {
    const left = await this.#findBlank(bytes).catch(() => null);
    return left ?? this.#make(bytes);
  }

  /**
   * Reuses the spare segment of an earlier start if nothing was written to it, because a full disk may have
   * no room for a new spare segment.
   */
  async #findBlank(bytes: number): Promise<SpareSegment | null> {
    const file = await this.#files.open(this.#path);
    let isBlank = false;
    try {
      const size = await file.size();
      isBlank = size === bytes && isAllZero(await file.read(0, size));
    } finally {
      if (!isBlank) await file.close();
    }
    return isBlank ? { file, bytes } : null;
  }

  async #make(bytes: number): Promise<SpareSegment> {
    const file = await this.#files.create(this.#path);
    try {
      const zeros = Buffer.alloc(CHUNK_BYTES);
      for (let offset = 0; offset < bytes; offset += CHUNK_BYTES) {
        await file.write(zeros.subarray(0, Math.min(CHUNK_BYTES, bytes - offset)), offset);
      }
      await file.sync();
      return { file, bytes };
    } catch (error) {
      await file.close().catch(() => undefined);
      // Remove an incomplete spare segment, because it only takes up space.
      await this.#files.remove(this.#path).catch(() => undefined);
      throw error;
    }
  }
}
