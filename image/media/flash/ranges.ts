/**
 * Calculates which parts of a disk must be written. Pure.
 *
 * With a block map, only the mapped ranges of the image are written. They include the zeros that matter,
 * for example at the start of empty partitions (`disk/block-map.ts`). Without a map the whole image is
 * written. In both cases zeros are written only where the disk holds other data.
 *
 * Two ranges after the end of the image must be zero. Otherwise, programs could find old data of the disk
 * there:
 * - The end of the disk. Old partition tables have their backup there (33 sectors). Old RAIDs and ZFS pools
 *   have their labels there. Tools restore a partition table from its backup if the primary table looks
 *   damaged.
 * - The space directly after the image, where the first boot creates the data partition. That step wipes only
 *   the signatures that it knows, whereas zeros also remove unknown ones. `headBytes` is more than enough,
 *   because signatures lie within the first mebibyte of a partition. All other space after the image stays
 *   unchanged: nothing refers to it, and flashing is not meant to erase a disk.
 */

import { type ByteRange, joinRanges } from '../../../runtime/base/formats/fat/used.ts';
import { decodeTable, type PartitionTable, primarySectors } from '../../../runtime/base/formats/gpt/gpt.ts';
import { header, sectorSize } from '../../../runtime/base/formats/gpt/layout.ts';
import { decodeRecord } from '../../../runtime/base/formats/struct.ts';
import type { BlockMap } from '../../base/formats/bmap/bmap.ts';

const mebibyte = 2 ** 20;
const headBytes = 16 * mebibyte;
const endBytes = mebibyte;

/** @throws Error with the reason if these bytes are not the start of a disk image. */
export function readImageTable(start: Uint8Array): PartitionTable {
  return decodeTable(start.subarray(0, primarySectors * sectorSize));
}

/** Returns the length of the image, from the position of the backup table, which is at its very end. */
export function lengthByHeader(start: Uint8Array): number {
  return (Number(decodeRecord(header, start, sectorSize).otherLba) + 1) * sectorSize;
}

/** The ranges of the image to write. `extra` is included even if the map leaves it out. */
export function imageRanges(
  imageBytes: number,
  map: BlockMap | null,
  extra: readonly ByteRange[] = [],
): ByteRange[] {
  if (map === null) return [{ from: 0, to: imageBytes }];
  const mapped = map.ranges.map(({ firstBlock, lastBlock }) => ({
    from: firstBlock * map.blockSize,
    to: Math.min((lastBlock + 1) * map.blockSize, imageBytes),
  }));
  return joinRanges([...mapped, ...extra]);
}

/** The ranges after the image to fill with zeros. */
export function zeroRanges(imageBytes: number, diskBytes: number): ByteRange[] {
  const head = { from: imageBytes, to: Math.min(imageBytes + headBytes, diskBytes) };
  const end = { from: Math.max(imageBytes, diskBytes - endBytes), to: diskBytes };
  return joinRanges([head, end]);
}

/** The parts of a piece that lie in the ranges. */
export function cut(ranges: readonly ByteRange[], piece: ByteRange): ByteRange[] {
  return ranges
    .map(({ from, to }) => ({ from: Math.max(from, piece.from), to: Math.min(to, piece.to) }))
    .filter(({ from, to }) => from < to);
}

export function sizeOf(ranges: readonly ByteRange[]): number {
  return ranges.reduce((sum, { from, to }) => sum + to - from, 0);
}
