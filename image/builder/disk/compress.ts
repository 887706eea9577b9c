/**
 * Compresses the disk image with zstd in frames of up to 4 MiB, which together form one valid zstd file.
 * Frames are cached by the digest of their content, so after a small change only few frames are compressed
 * again.
 */

import { hash } from 'node:crypto';
import { open } from 'node:fs/promises';
import { availableParallelism } from 'node:os';
import { promisify } from 'node:util';
import { constants, zstdCompress } from 'node:zlib';
import type { Cache } from '../../base/cache/cache.ts';
import { CheckedFiles } from '../../base/cache/checked-files.ts';
import { writeAtomically } from './write-atomically.ts';
import { isZero } from './write-disk.ts';

const compress = promisify(zstdCompress);

const frameSize = 4 * 1024 * 1024;
const levels = { release: 19, probe: 3, quick: 1 };
/** A frame that keeps this share of its size in the probe is compressed already, and stays as it is. */
const incompressibleShare = 0.95;
/** Cuts for the start of a file or partition, where each build changes a header. Small frames are quick. */
export const headCuts: readonly number[] = Array.from({ length: 8 }, (_, index) => (index + 1) * 2 ** 19);
/**
 * The number of frames to keep in the cache, enough for a few images. The least recently used are deleted
 * first.
 */
const keptFrames = { files: 512, bytes: 2 * 2 ** 30 };
/** The number of frames to compress at the same time. Each one takes about 100 MB of memory. */
export const concurrency = Math.min(4, availableParallelism());

export interface CompressOptions {
  /**
   * Offsets at which a frame must begin. They separate what changes from what stays, and let a partition
   * share its cached frames with the disk image.
   */
  readonly cuts?: readonly number[] | undefined;
  /** Use the lightest compression, which is quicker than the cache. */
  readonly isQuick?: boolean | undefined;
}

/** @returns the sizes of the compressed frames in bytes. */
export async function compressImage(
  cache: Cache,
  input: string,
  output: string,
  options: CompressOptions = {},
): Promise<readonly number[]> {
  const sizes: number[] = [];
  await writeAtomically(output, async (target) => {
    for await (const frame of compressedFrames(cache, input, options)) {
      await target.writeFile(frame);
      sizes.push(frame.length);
    }
  });
  return sizes;
}

export async function* compressedFrames(
  cache: Cache,
  input: string,
  { cuts = [], isQuick }: CompressOptions,
): AsyncGenerator<Buffer> {
  const frames = await CheckedFiles.open(cache, 'frames');
  await using source = await open(input);
  const { size } = await source.stat();
  const pending: Promise<Buffer>[] = [];
  const buffers = Array.from({ length: concurrency }, () => Buffer.allocUnsafe(Math.min(frameSize, size)));
  for (let at = 0, count = 0; at < size || pending.length > 0; yield await pending.shift()!)
    for (; at < size && pending.length < concurrency; count += 1) {
      const length = Math.min(frameSize, size - at, ...cuts.filter((cut) => cut > at).map((cut) => cut - at));
      // The frame that had this buffer before is finished.
      const { buffer, bytesRead } = await source.read(buffers[count % concurrency]!, 0, length, at);
      const content = buffer.subarray(0, bytesRead);
      const frame = isQuick ? compressWith(levels.quick, content) : frameOf(frames, content);
      // Prevents an unhandled rejection if this frame fails before it is awaited.
      frame.catch(() => {});
      pending.push(frame);
      at += bytesRead;
    }
  await frames.trim(keptFrames);
}

async function frameOf(frames: CheckedFiles, content: Buffer): Promise<Buffer> {
  // More than half of a disk is empty.
  const digest = isZero(content) ? `zeros-${content.length}` : hash('sha256', content);
  const name = `${digest}-${levels.release}-${levels.probe}-${process.versions.zstd}`;
  const known = await frames.readWhole(name);
  if (known !== null) return known;
  const probe = await compressWith(levels.probe, content);
  const isFinal = probe.length >= content.length * incompressibleShare;
  const frame = isFinal ? probe : await compressWith(levels.release, content);
  await frames.write(name, [frame]);
  return frame;
}

function compressWith(level: number, content: Uint8Array): Promise<Buffer> {
  const params = { [constants.ZSTD_c_compressionLevel]: level, [constants.ZSTD_c_checksumFlag]: 1 };
  // Raspberry Pi Imager adds up the sizes that the frames state. Without them, it finds every card too small.
  const options = { params, pledgedSrcSize: content.length };
  return compress(content, options);
}
