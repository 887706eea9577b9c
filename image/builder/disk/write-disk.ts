/** Writes the disk image: a sparse file with the partition table and the contents of the partitions. */

import { createHash } from 'node:crypto';
import { type FileHandle, open } from 'node:fs/promises';
import { encodeTable } from '../../../runtime/base/formats/gpt/gpt.ts';
import { sectorSize } from '../../../runtime/base/formats/gpt/layout.ts';
import type { BiosLoader } from '../boot/bios/grub.ts';
import { derivedUuid } from '../plan/plan.ts';
import { alignmentSectors, type DiskLayout } from './partitions.ts';
import { writeAtomically } from './write-atomically.ts';

const pieceSize = 4 * 1024 * 1024;
const zeros = Buffer.alloc(pieceSize);

/** @param contents a file for each partition name; a partition without a file stays empty. */
export async function writeDisk(
  output: string,
  layout: DiskLayout,
  contents: Readonly<Record<string, string>>,
  bios: BiosLoader | null = null,
): Promise<void> {
  const table = {
    diskGuid: derivedUuid('disk'),
    partitions: layout.partitions,
    ...(bios && { bootCode: bios.bootCode, firstUsableLba: alignmentSectors }),
  };
  const { primary, backup } = encodeTable(table, layout.diskSectors);
  await writeAtomically(output, async (disk) => {
    await disk.truncate(layout.diskSectors * sectorSize);
    await disk.write(primary, 0, primary.length, 0);
    if (bios) await disk.write(bios.core, 0, bios.core.length, primary.length);
    for (const partition of layout.partitions) {
      const file = contents[partition.name];
      if (file !== undefined) await copyInto(disk, partition.firstLba * sectorSize, file);
    }
    await disk.write(backup, 0, backup.length, layout.diskSectors * sectorSize - backup.length);
  });
}

/** Copies a file to an offset, and leaves holes for blocks of zeros. */
async function copyInto(disk: FileHandle, offset: number, file: string): Promise<void> {
  for await (const { at, piece } of pieces(file)) {
    if (!isZero(piece)) await disk.write(piece, 0, piece.length, offset + at);
  }
}

/** Reads the file in pieces. Each piece is valid until the next one is requested. */
export async function* pieces(file: string): AsyncGenerator<{ at: number; piece: Buffer }> {
  await using handle = await open(file);
  // Large buffers for thousands of small files would keep the garbage collector busy. A device has the size
  // 0.
  const buffer = Buffer.allocUnsafe(Math.min((await handle.stat()).size || pieceSize, pieceSize));
  for (let at = 0; ;) {
    const { bytesRead } = await handle.read(buffer, 0, buffer.length, at);
    if (bytesRead === 0) return;
    yield { at, piece: buffer.subarray(0, bytesRead) };
    at += bytesRead;
  }
}

export function isZero(piece: Buffer): boolean {
  return piece.equals(zeros.subarray(0, piece.length));
}

/** @returns the digest in lower-case hexadecimal. */
export async function sha256OfFile(file: string): Promise<string> {
  const hash = createHash('sha256');
  for await (const { piece } of pieces(file)) hash.update(piece);
  return hash.digest('hex');
}

/**
 * Copies a part of a disk image into a file, with holes for blocks of zeros.
 * @throws Error if the image is shorter than the range.
 */
export async function copyRange(input: string, from: number, size: number, output: string): Promise<void> {
  await using source = await open(input);
  await using target = await open(output, 'w');
  await target.truncate(size);
  const buffer = Buffer.allocUnsafe(pieceSize);
  for (let at = 0; at < size;) {
    const { bytesRead } = await source.read(buffer, 0, Math.min(pieceSize, size - at), from + at);
    if (bytesRead === 0) throw new Error(`the image ends at byte ${from + at}, within a partition`);
    const piece = buffer.subarray(0, bytesRead);
    if (!isZero(piece)) await target.write(piece, 0, piece.length, at);
    at += bytesRead;
  }
}
