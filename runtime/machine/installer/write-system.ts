/**
 * Writes the system to a disk. The first sector has a mark until everything else was read back, and then gets
 * the boot record, without which neither firmware nor Linux accepts a partition table. A disk writes one
 * sector completely or not at all, so a power cut leaves it untouched, marked or installed.
 */
import { constants } from 'node:fs';
import { open } from 'node:fs/promises';
import { backupSectors, encodeTable, primarySectors } from '../../base/formats/gpt/gpt.ts';
import { entry, entrySize, sectorSize } from '../../base/formats/gpt/layout.ts';
import { type BlockDevice, readBytes } from '../disks/disk-content.ts';
import { type Content, describeContent, type InstallerManifest, readPieces } from './medium.ts';

export interface SystemOptions extends Pick<InstallerManifest, 'table' | 'imageBytes' | 'bios'> {
  readonly disk: BlockDevice;
  /** By the partition's name. */
  readonly sources: Readonly<Record<string, Content & { readonly file: string }>>;
  readonly tell: (text: string) => void;
}

type Write = readonly [at: number, bytes: Uint8Array];

const mebibyte = 2 ** 20;
const mark = Buffer.alloc(sectorSize, 'Unfinished installation of Trivet\n');
/** Replaces `mark` before the code for a BIOS is written behind the table. */
const lastMark = Buffer.alloc(sectorSize, 'Nearly finished installation of Trivet\n');
/** Our partition table has only zeros after this offset. Linux' RAID has its header here. */
const afterTable = 4096;

export function isUnfinished(file: string): boolean {
  const start = readBytes(file, 0, mebibyte / 8);
  // Some programs take a disk without changing its first sector.
  const hasMark = (wanted: Buffer, end: number): boolean =>
    wanted.equals(start.subarray(0, sectorSize)) &&
    start.subarray(afterTable, end).every((byte) => byte % 0xff === 0);
  return hasMark(mark, start.length) || hasMark(lastMark, primarySectors * sectorSize);
}

/** Looks for the name of the second partition in both copies of the table. */
export function hasRemains({ file, sizeBytes }: BlockDevice): boolean {
  const name = Buffer.from('root-a\0', 'utf16le');
  const offset = entrySize + entry.name.offset;
  return [2 * sectorSize, sizeBytes - backupSectors * sectorSize].some((at) =>
    name.equals(readBytes(file, at + offset, name.length)),
  );
}

export async function writeSystem(options: SystemOptions): Promise<void> {
  const { disk, table, bios, sources, tell } = options;
  const code = bios && { bootCode: Buffer.from(bios.bootCode, 'base64') };
  const { primary, backup } = encodeTable({ ...table, ...code }, disk.sizeBytes / sectorSize);
  await write(disk, [[0, mark]]);
  await write(disk, wipes(options));
  const parts = table.partitions.flatMap(({ name, firstLba }) =>
    sources[name] ? { ...sources[name], at: firstLba * sectorSize } : [],
  );
  await write(disk, contents(parts, tell));
  await writeChecked(disk, [disk.sizeBytes - backup.length, backup]);
  await writeChecked(disk, [sectorSize, primary.subarray(sectorSize)]);
  tell('Reading back');
  for (const { at, sizeBytes, sha256 } of parts)
    if ((await describeContent(disk.file, at, sizeBytes)).sha256 !== sha256) throw differs();
  if (bios) {
    await write(disk, [[0, lastMark]]);
    await writeChecked(disk, [primary.length, Buffer.from(bios.core, 'base64')]);
  }
  await writeChecked(disk, [0, primary.subarray(0, sectorSize)]);
}

/** Removes old headers from both ends of the disk, each partition, and the future data partition. */
function* wipes({ disk, table, imageBytes }: SystemOptions): Generator<Write> {
  const zeros = Buffer.alloc(mebibyte);
  yield [sectorSize, zeros];
  for (const { firstLba } of table.partitions) yield [firstLba * sectorSize, zeros];
  for (let index = -1; index < 16; index += 1) yield [imageBytes + index * mebibyte, zeros];
  yield [disk.sizeBytes - mebibyte, zeros];
}

async function* contents(
  parts: readonly { file: string; at: number; sizeBytes: number }[],
  tell: SystemOptions['tell'],
): AsyncGenerator<Write> {
  const total = parts.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0);
  let [done, shown] = [0, 0];
  for (let { file, at, sizeBytes } of parts)
    for await (const piece of readPieces(file, 0, sizeBytes)) {
      yield [at, piece];
      at += piece.length;
      done += piece.length;
      const percent = Math.floor((5 * done) / total) * 20;
      if (percent > shown) tell(`Writing: ${percent} %`);
      shown = percent;
    }
}

/** Linux drops its cache of a disk when the last program closes it, so later reads reach the disk. */
async function write({ file }: BlockDevice, writes: Iterable<Write> | AsyncIterable<Write>): Promise<void> {
  await using handle = await open(file, constants.O_WRONLY | constants.O_EXCL | constants.O_DSYNC);
  for await (const [at, bytes] of writes)
    if ((await handle.write(bytes, 0, bytes.length, at)).bytesWritten < bytes.length)
      throw new Error('it is smaller than it claims');
}

async function writeChecked(disk: BlockDevice, [at, bytes]: Write): Promise<void> {
  await write(disk, [[at, bytes]]);
  if (!readBytes(disk.file, at, bytes.length).equals(bytes)) throw differs();
}

function differs(): Error {
  return new Error('it does not return what was written');
}
