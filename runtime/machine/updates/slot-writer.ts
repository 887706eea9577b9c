/**
 * Writes the content of a partition. Only blocks that differ are written. The writes are throttled, so that
 * other programs can use the disk. `sha256OfStart` reads the result back for a check.
 */
import { createHash } from 'node:crypto';
import { readFileSync, realpathSync, statSync } from 'node:fs';
import path from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { alignedBuffer, openUncached, type UncachedFile } from './uncached-file.ts';

const blockBytes = 1024 * 1024;
/**
 * At most this much is written between two syncs. The amount is small, because any other program that syncs
 * the disk must wait until this data is written too.
 */
const syncedBytes = 4 * blockBytes;

export interface WrittenBlocks {
  readonly written: number;
  readonly unchanged: number;
}

/** Writes the content to the start of `file` and syncs it. */
export async function writeDifferences(
  file: string,
  content: AsyncIterable<Uint8Array>,
): Promise<WrittenBlocks> {
  await using target = await openUncached(file, 'O_RDWR');
  const sums = { written: 0, unchanged: 0 };
  const buffer = alignedBuffer(blockBytes);
  let offset = 0;
  let unsynced = 0;
  for await (const block of inBlocks(content, blockBytes)) {
    const aligned = buffer.subarray(0, block.length);
    const bytesRead = await target.transfer('read', aligned, offset);
    if (bytesRead === block.length && aligned.equals(block)) sums.unchanged += 1;
    else {
      aligned.set(block);
      await restAfter(() => writeAll(target, aligned, offset));
      sums.written += 1;
      unsynced += block.length;
    }
    offset += block.length;
    if (unsynced < syncedBytes) continue;
    await restAfter(() => target.handle.datasync());
    unsynced = 0;
  }
  await target.handle.sync();
  return sums;
}

/** SHA-256 of the first bytes of a partition, in lower-case hexadecimal. */
export async function sha256OfStart(file: string, sizeBytes: number): Promise<string> {
  await using source = await openUncached(file, 'O_RDONLY');
  const hash = createHash('sha256');
  const buffer = alignedBuffer(blockBytes);
  for (let at = 0; at < sizeBytes;) {
    const bytesRead = await source.transfer('read', buffer.subarray(0, sizeBytes - at), at);
    if (bytesRead === 0) break;
    hash.update(buffer.subarray(0, bytesRead));
    at += bytesRead;
  }
  return hash.digest('hex');
}

/** The size of a file or a block device, in bytes. */
export function sizeOfDevice(file: string): number {
  const status = statSync(file);
  if (!status.isBlockDevice()) return status.size;
  // The kernel counts in sectors of 512 bytes, whatever the disk's sector size is.
  return 512 * Number(readFileSync(`/sys/class/block/${path.basename(realpathSync(file))}/size`, 'utf8'));
}

/**
 * Yields the content in blocks of `size` bytes; the last one may be shorter. The buffer is reused, so a block
 * is valid only until the next one is requested.
 */
export async function* inBlocks(content: AsyncIterable<Uint8Array>, size: number): AsyncGenerator<Buffer> {
  const block = Buffer.alloc(size);
  let filled = 0;
  for await (const piece of content) {
    for (let at = 0; at < piece.length;) {
      const taken = Math.min(size - filled, piece.length - at);
      block.set(piece.subarray(at, at + taken), filled);
      filled += taken;
      at += taken;
      if (filled < size) continue;
      yield block;
      filled = 0;
    }
  }
  if (filled > 0) yield block.subarray(0, filled);
}

async function writeAll(target: UncachedFile, block: Buffer, offset: number): Promise<void> {
  for (let at = 0; at < block.length;) {
    at += await target.transfer('write', block.subarray(at), offset + at);
  }
}

/** Pauses for as long as the work took, so that other programs can use the disk. */
async function restAfter(work: () => Promise<void>): Promise<void> {
  const startedAt = performance.now();
  await work();
  await pause(performance.now() - startedAt);
}
