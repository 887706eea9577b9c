/**
 * Writes the content of a partition. Only blocks that differ are written. The writes are throttled, so that
 * other programs can use the disk. `sha256OfStart` reads the result back for a check.
 */
import { createHash } from 'node:crypto';
import { readFileSync, realpathSync, statSync } from 'node:fs';
import { constants, type FileHandle, open } from 'node:fs/promises';
import path from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';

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

/** A multiple of every disk's sector size. */
const alignmentBytes = 4096;

interface UncachedFile extends AsyncDisposable {
  /** The ordinary handle. Its syncs also flush the direct writes out of the disk's cache. */
  readonly handle: FileHandle;
  /** Returns the number of bytes. Uses the cache unless `buffer` is whole blocks of an `alignedBuffer`. */
  readonly transfer: (operation: 'read' | 'write', buffer: Buffer, offset: number) => Promise<number>;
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

/**
 * Reads and writes a partition without the page cache. A slot is about as large as a small machine's whole
 * cache, and would push the code of running programs out of it. V8 gives a resizable buffer whole pages.
 * WebAssembly's memory would not exist with `--jitless`.
 */
function alignedBuffer(sizeBytes: number): Buffer {
  return Buffer.from(new ArrayBuffer(sizeBytes, { maxByteLength: sizeBytes }), 0, sizeBytes);
}

async function openUncached(file: string, mode: 'O_RDONLY' | 'O_RDWR'): Promise<UncachedFile> {
  await using handles = new AsyncDisposableStack();
  const handle = handles.use(await open(file, constants[mode]));
  const direct = handles.use(await open(file, constants[mode] | constants.O_DIRECT).catch(unlessUnsupported));
  const opened = handles.move();
  return {
    handle,
    async transfer(operation, buffer, offset) {
      const through = async (one: FileHandle): Promise<number> =>
        operation === 'read'
          ? (await one.read(buffer, 0, buffer.length, offset)).bytesRead
          : (await one.write(buffer, 0, buffer.length, offset)).bytesWritten;
      const isAligned = buffer.length % alignmentBytes === 0 && offset % alignmentBytes === 0;
      const count = direct && isAligned ? await through(direct).catch(unlessUnsupported) : null;
      return count ?? (await through(handle));
    },
    [Symbol.asyncDispose]: () => opened.disposeAsync(),
  };
}

function unlessUnsupported(error: NodeJS.ErrnoException): null {
  if (error.code === 'EINVAL') return null;
  throw error;
}
