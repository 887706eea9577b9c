/**
 * Compresses the disk image with zstd in frames of 4 MiB, which together form one valid zstd file. Frames are
 * cached by the digest of their content, so after a small change only few frames are compressed again.
 */
import { createHash } from 'node:crypto';
import { mkdir, open, readFile, rm } from 'node:fs/promises';
import path from 'node:path';
import { promisify } from 'node:util';
import { constants, zstdCompress } from 'node:zlib';
import type { Cache } from '../cache/cache.ts';
import { leastRecentlyUsed, markUsed } from '../cache/last-use.ts';
import { replaceFile } from '../cache/replace-file.ts';
import { writeAtomically } from './write-atomically.ts';

const compress = promisify(zstdCompress);

const frameSize = 4 * 1024 * 1024;
const level = 19;
/**
 * The number of frames to keep in the cache, enough for a few images. The least recently used are deleted
 * first.
 */
const keptFrames = 512;
/** The number of frames to compress at the same time. Each one takes about 100 MB of memory. */
const concurrency = 2;

/**
 * @param offset the input's position in a disk image. The input is then cut at the same places as the image,
 * so that input and image share the same cached frames.
 * @returns the sizes of the compressed frames in bytes.
 */
export async function compressImage(
  cache: Cache,
  input: string,
  output: string,
  offset = 0,
): Promise<readonly number[]> {
  const directory = path.join(cache.directory, 'frames');
  await mkdir(directory, { recursive: true });
  await using source = await open(input);
  const sizes: number[] = [];
  await writeAtomically(output, async (target) => {
    const { size } = await source.stat();
    const pending: Promise<Uint8Array>[] = [];
    for (let at = 0; at < size || pending.length > 0; ) {
      while (at < size && pending.length < concurrency) {
        const piece = Buffer.alloc(frameSize - ((offset + at) % frameSize));
        const { bytesRead } = await source.read(piece, 0, piece.length, at);
        const frame = frameOf(directory, piece.subarray(0, bytesRead));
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
  const file = path.join(directory, `${digest}-${level}-${process.versions.zstd}-sized.zst`);
  const known = await readFile(file).catch(() => null);
  if (known !== null) {
    await markUsed(file);
    return known;
  }
  const params = { [constants.ZSTD_c_compressionLevel]: level, [constants.ZSTD_c_checksumFlag]: 1 };
  // Raspberry Pi Imager adds up the sizes that the frames state. Without them, it finds every card too small.
  const options = { params, pledgedSrcSize: content.length };
  const frame = await compress(content, options);
  await replaceFile(file, frame);
  return frame;
}
