/**
 * Compresses the disk image with zstd in frames of 4 MiB, which together form one valid zstd file. Frames are
 * cached by the digest of their content, so after a small change only few frames are compressed again.
 */

import { createHash } from 'node:crypto';
import { mkdir, open, readFile, rm } from 'node:fs/promises';
import { availableParallelism } from 'node:os';
import path from 'node:path';
import { promisify } from 'node:util';
import { constants, zstdCompress } from 'node:zlib';
import type { Cache } from '../../base/cache/cache.ts';
import { leastRecentlyUsed, markUsed } from '../../base/cache/last-use.ts';
import { replaceFile } from '../../base/cache/replace-file.ts';
import { writeAtomically } from './write-atomically.ts';

const compress = promisify(zstdCompress);

const frameSize = 4 * 1024 * 1024;
const levels = { release: 19, quick: 1 };
/**
 * The number of frames to keep in the cache, enough for a few images. The least recently used are deleted
 * first.
 */
const keptFrames = 512;
/** The number of frames to compress at the same time. Each one takes about 100 MB of memory. */
const concurrency = Math.min(4, availableParallelism());

export interface CompressOptions {
  /**
   * The input's position in a disk image. The input is then cut at the same places as the image, so that
   * input and image share the same cached frames.
   */
  readonly offset?: number | undefined;
  /** Use the lightest compression, which is quicker than the cache. */
  readonly isQuick?: boolean | undefined;
}

/** @returns the sizes of the compressed frames in bytes. */
export async function compressImage(
  cache: Cache,
  input: string,
  output: string,
  { offset = 0, isQuick }: CompressOptions = {},
): Promise<readonly number[]> {
  const directory = path.join(cache.directory, 'frames');
  await mkdir(directory, { recursive: true });
  await using source = await open(input);
  const sizes: number[] = [];
  await writeAtomically(output, async (target) => {
    const { size } = await source.stat();
    const pending: Promise<Uint8Array>[] = [];
    for (let at = 0; at < size || pending.length > 0;) {
      while (at < size && pending.length < concurrency) {
        const piece = Buffer.alloc(frameSize - ((offset + at) % frameSize));
        const { bytesRead } = await source.read(piece, 0, piece.length, at);
        const content = piece.subarray(0, bytesRead);
        const frame = isQuick ? compressWith(levels.quick, content) : frameOf(directory, content);
        // Prevents an unhandled rejection if this frame fails before it is awaited.
        frame.catch(() => {});
        pending.push(frame);
        at += bytesRead;
      }
      const frame = await pending.shift()!;
      await target.writeFile(frame);
      sizes.push(frame.length);
    }
  });
  for (const file of await leastRecentlyUsed(directory, keptFrames)) await rm(file, { force: true });
  return sizes;
}

async function frameOf(directory: string, content: Uint8Array): Promise<Uint8Array> {
  const digest = createHash('sha256').update(content).digest('hex');
  const file = path.join(directory, `${digest}-${levels.release}-${process.versions.zstd}-sized.zst`);
  const known = await readFile(file).catch(() => null);
  if (known !== null) {
    await markUsed(file);
    return known;
  }
  const frame = await compressWith(levels.release, content);
  await replaceFile(file, frame);
  return frame;
}

function compressWith(level: number, content: Uint8Array): Promise<Uint8Array> {
  const params = { [constants.ZSTD_c_compressionLevel]: level, [constants.ZSTD_c_checksumFlag]: 1 };
  // Raspberry Pi Imager adds up the sizes that the frames state. Without them, it finds every card too small.
  const options = { params, pledgedSrcSize: content.length };
  return compress(content, options);
}
