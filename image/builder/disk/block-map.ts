/**
 * Makes the block map of a disk image: the list of blocks that a flasher must write. The map includes blocks
 * of zeros where the zeros matter: dm-verity needs the zeros in a root file system, and zeros in a FAT mark
 * free clusters. The map also includes the start of empty partitions and the space after the last partition.
 * These places must be overwritten, because programs could misinterpret old data that is left there.
 */

import { createHash, hash } from 'node:crypto';
import { open, stat } from 'node:fs/promises';
import { bootSectorSize } from '../../../runtime/base/formats/fat/layout.ts';
import {
  type ByteRange,
  joinRanges,
  readGeometry,
  usedRanges,
} from '../../../runtime/base/formats/fat/used.ts';
import { decodeTable, primarySectors } from '../../../runtime/base/formats/gpt/gpt.ts';
import { sectorSize } from '../../../runtime/base/formats/gpt/layout.ts';
import { alignUp } from '../../../runtime/base/formats/struct.ts';
import { type BlockMap, encodeBmap } from '../../base/formats/bmap/bmap.ts';
import { blockSize } from '../../base/formats/bmap/layout.ts';
import type { DiskLayout } from './partitions.ts';
import { writeAtomically } from './write-atomically.ts';

/** The signatures of all file systems, LUKS and LVM lie within the first mebibyte of their partition. */
const headBytes = 2 ** 20;
const pieceSize = 4 * 2 ** 20;

/**
 * Writes the block map to `output`. `raw` is the image that `writeDisk` made from the same layout and
 * contents.
 */
export async function writeBlockMap(
  output: string,
  raw: string,
  layout: DiskLayout,
  contents: Readonly<Record<string, string>>,
): Promise<void> {
  const used = new Map<string, readonly ByteRange[]>();
  for (const [name, file] of Object.entries(contents)) used.set(name, await usedOf(file));
  const map = await digestRanges(raw, wholeBlocks([await tableAndLoader(raw), ...meaningful(layout, used)]));
  const text = encodeBmap(map, (content) => hash('sha256', content));
  await writeAtomically(output, (file) => file.writeFile(text));
}

async function tableAndLoader(raw: string): Promise<ByteRange> {
  await using handle = await open(raw);
  const { buffer } = await handle.read(Buffer.alloc(primarySectors * sectorSize));
  return { from: 0, to: (decodeTable(buffer).firstUsableLba ?? primarySectors) * sectorSize };
}

/**
 * Returns the ranges of a partition's file that must be written: the whole file, or for FAT only the used
 * ranges.
 */
async function usedOf(file: string): Promise<readonly ByteRange[]> {
  await using handle = await open(file);
  const geometry = readGeometry((await handle.read(Buffer.alloc(bootSectorSize))).buffer);
  if (geometry === null) return [{ from: 0, to: (await handle.stat()).size }];
  const table = Buffer.alloc(geometry.tableBytes);
  await handle.read(table, 0, table.length, geometry.tableOffset);
  return usedRanges(geometry, table);
}

function meaningful(layout: DiskLayout, used: ReadonlyMap<string, readonly ByteRange[]>): ByteRange[] {
  const ranges: ByteRange[] = [];
  let end = 0;
  for (const { name, firstLba, sectors } of layout.partitions) {
    const start = firstLba * sectorSize;
    const head = { from: 0, to: Math.min(headBytes, sectors * sectorSize) };
    for (const { from, to } of used.get(name) ?? [head]) ranges.push({ from: start + from, to: start + to });
    end = Math.max(end, start + sectors * sectorSize);
  }
  // The start of the future data partition, and the backup partition table at the end.
  return [...ranges, { from: end, to: layout.diskSectors * sectorSize }];
}

/** Extends the ranges to whole blocks, sorts them, and joins adjacent ones. */
function wholeBlocks(ranges: readonly ByteRange[]): ByteRange[] {
  return joinRanges(
    ranges.map(({ from, to }) => ({
      from: Math.floor(from / blockSize) * blockSize,
      to: alignUp(to, blockSize),
    })),
  );
}

async function digestRanges(raw: string, ranges: readonly ByteRange[]): Promise<BlockMap> {
  await using handle = await open(raw);
  const buffer = Buffer.allocUnsafe(pieceSize);
  const digested = [];
  for (const { from, to } of ranges) {
    const whole = createHash('sha256');
    for (let at = from; at < to;) {
      const { bytesRead } = await handle.read(buffer, 0, Math.min(pieceSize, to - at), at);
      if (bytesRead === 0) break;
      whole.update(buffer.subarray(0, bytesRead));
      at += bytesRead;
    }
    digested.push({
      firstBlock: from / blockSize,
      lastBlock: to / blockSize - 1,
      sha256: whole.digest('hex'),
    });
  }
  return { imageBytes: (await stat(raw)).size, blockSize, ranges: digested };
}
