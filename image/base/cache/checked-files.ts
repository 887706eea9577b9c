/**
 * Keeps parts of images that are costly to make again. Unlike the results of `cached`, a file may be deleted
 * at any time, so their total size has a limit. Only their owner can read them, because images have secrets.
 * Each file ends with a checksum of its name and content, and a damaged file counts as missing.
 */
import { chmod, mkdir, open, rm, stat } from 'node:fs/promises';
import path from 'node:path';
import { crc32 } from 'node:zlib';
import type { Cache } from './cache.ts';
import { leastRecentlyUsed, markUsed } from './last-use.ts';
import { replaceWith } from './replace-file.ts';

const checksumBytes = 4;
const pieceBytes = 8 * 2 ** 20;

export class CheckedFiles {
  readonly #directory: string;

  private constructor(directory: string) {
    this.#directory = directory;
  }

  static async open(cache: Cache, kind: string): Promise<CheckedFiles> {
    const directory = path.join(cache.directory, kind);
    await mkdir(directory, { recursive: true });
    await chmod(directory, 0o700);
    return new CheckedFiles(directory);
  }

  /**
   * Gives the content to `consume` in pieces, which it may keep.
   * @returns the checksum. Null if the file is missing or damaged: the caller must then discard the pieces.
   */
  async read(name: string, consume: (piece: Buffer, at: number) => unknown): Promise<number | null> {
    const file = path.join(this.#directory, name);
    await using handle = await open(file).catch(() => null);
    const sizeBytes = ((await handle?.stat())?.size ?? 0) - checksumBytes;
    if (handle === null || sizeBytes < 0) return null;
    let checksum = crc32(name);
    for (let at = 0; at < sizeBytes; at += pieceBytes) {
      const piece = Buffer.allocUnsafe(Math.min(pieceBytes, sizeBytes - at));
      if ((await handle.read({ buffer: piece, position: at })).bytesRead < piece.length) return null;
      checksum = crc32(piece, checksum);
      await consume(piece, at);
    }
    const { buffer } = await handle.read({ buffer: Buffer.alloc(checksumBytes), position: sizeBytes });
    if (buffer.readUInt32LE() !== checksum) return null;
    await markUsed(file);
    return checksum;
  }

  /** Returns null if the file is missing or damaged. */
  async readWhole(name: string): Promise<Buffer | null> {
    const pieces: Buffer[] = [];
    if ((await this.read(name, (piece) => pieces.push(piece))) === null) return null;
    return pieces.length === 1 ? pieces[0]! : Buffer.concat(pieces);
  }

  /** @returns the checksum. */
  async write(name: string, pieces: Iterable<Uint8Array> | AsyncIterable<Uint8Array>): Promise<number> {
    let checksum = crc32(name);
    await replaceWith(path.join(this.#directory, name), async (unfinished) => {
      await using handle = await open(unfinished, 'wx', 0o600);
      for await (const piece of pieces) {
        checksum = crc32(piece, checksum);
        await handle.writeFile(piece);
      }
      const end = Buffer.alloc(checksumBytes);
      end.writeUInt32LE(checksum);
      await handle.writeFile(end);
    });
    return checksum;
  }

  /** Deletes the least recently used files, until the others are within both limits. */
  async trim(limits: { readonly files: number; readonly bytes: number }): Promise<void> {
    let totalBytes = 0;
    for (const [index, file] of (await leastRecentlyUsed(this.#directory, 0)).entries()) {
      totalBytes += (await stat(file).catch(() => null))?.size ?? 0;
      if (index >= limits.files || totalBytes > limits.bytes) await rm(file, { force: true });
    }
  }
}
