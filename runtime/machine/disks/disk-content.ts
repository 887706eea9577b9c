/** Tells what a disk holds, from its first and last bytes. */

import { openScoped } from '../../base/files/scoped-file.ts';
import { readSync } from '../../base/host/files.ts';

export type DiskContent =
  | { readonly kind: 'empty' | 'other' | 'unreadable' }
  /**
   * Made by Trivet, on this machine or on another. `remains`: only a spare super block says so. The disk is
   * badly damaged, or a program that leaves no signature has taken it.
   */
  | {
      readonly kind: 'plain' | 'encrypted' | 'remains';
      readonly uuid: string;
      readonly hasBackups?: boolean;
      /** Whether the start of the remains has other data, which a repair would destroy. */
      readonly isOverwritten?: boolean;
    };

export interface BlockDevice {
  /** Such as `/dev/sdb`. */
  readonly file: string;
  readonly sizeBytes: number;
}

/** The label of the file system, and of the LUKS header. */
export const diskLabel = 'trivet-disk';
/** A new machine has no list of disks, and knows a disk with backups only by this label. */
export const backupsLabel = 'trivet-backups';

/** Partition tables, file systems, RAID and LVM all have a header this near to one end of the disk. */
const endBytes = 4 * 2 ** 20;
/** Offsets in a super block, and in a LUKS2 header. */
const ext4 = { magic: 56, uuid: 104, label: 120 };
const luks = { label: 24, uuid: 168 };
const blockBytes = 4096;
const superBlockAt = 1024;
/** The second block group begins with copies of the super block and of the group descriptors. */
const spareAt = 8 * blockBytes * blockBytes;
const luksHeaders = [
  [0, 'LUKS\xba\xbe'],
  [16_384, 'SKUL\xba\xbe'],
] as const;
/** These can leave our headers in place: a partition table or boot sector, LVM, XFS, RAID, and swap space. */
const signatures = [
  [510, '\x55\xaa'],
  [512, 'LABELONE'],
  [0, 'XFSB'],
  [4096, '\xfc\x4e\x2b\xa9'],
  [4086, 'SWAPSPACE2'],
] as const;

/** A disk is empty only if both ends are blank. So a format that no program knows still counts as data. */
export function readContent({ file, sizeBytes }: BlockDevice): DiskContent {
  try {
    const start = readBytes(file, 0);
    const isEmpty = isBlank(start) && isBlank(readBytes(file, sizeBytes - endBytes));
    return isEmpty ? { kind: 'empty' } : (decodeLuks(start) ?? decodePlain({ file, sizeBytes }, start));
  } catch {
    return { kind: 'unreadable' };
  }
}

export function readBytes(file: string, position: number, sizeBytes = endBytes): Buffer {
  using opened = openScoped(file, 'r');
  const bytes = Buffer.alloc(sizeBytes);
  if (readSync(opened.descriptor, bytes, 0, sizeBytes, position) < sizeBytes)
    throw new RangeError('it ends too soon');
  return bytes;
}

/** Erased flash memory reads as ones. */
function isBlank(bytes: Buffer): boolean {
  return (bytes[0] === 0 || bytes[0] === 0xff) && bytes.subarray(1).equals(bytes.subarray(0, -1));
}

function has(bytes: Buffer, offset: number, text: string): boolean {
  return bytes.toString('latin1', offset, offset + text.length) === text;
}

function isForeign(start: Buffer): boolean {
  return signatures.some(([offset, text]) => has(start, offset, text));
}

/** cryptsetup repairs the first header from the second. */
function decodeLuks(start: Buffer): DiskContent | null {
  const [at] = luksHeaders.find(([offset, magic]) => has(start, offset, magic)) ?? [];
  if (at === undefined) return null;
  if (!has(start, at + luks.label, `${diskLabel}\0`) || (at > 0 && isForeign(start)))
    return { kind: 'other' };
  return { kind: 'encrypted', uuid: start.toString('latin1', at + luks.uuid, at + luks.uuid + 36) };
}

/** e2fsck repairs the super block from its spare. */
function decodePlain({ file, sizeBytes }: BlockDevice, start: Buffer): DiskContent {
  if (isForeign(start)) return { kind: 'other' };
  if (has(start, superBlockAt + ext4.magic, '\x53\xef') || sizeBytes < spareAt + 2 * blockBytes)
    return decodeSuperBlock(start.subarray(superBlockAt), 'plain');
  const spare = readBytes(file, spareAt, Math.min(endBytes, sizeBytes - spareAt));
  const remains = decodeSuperBlock(spare, 'remains');
  if (remains.kind !== 'remains') return remains;
  const blockAt = (index: number) => start.subarray(index * blockBytes, (index + 1) * blockBytes);
  // A block of group descriptors begins with three block numbers that never change. A reserved one begins
  // with the number of its spare.
  const isOwn = (index: number) =>
    blockAt(index)
      .subarray(0, 12)
      .equals(spare.subarray(index * blockBytes).subarray(0, 12)) ||
    blockAt(index).readUInt32LE() === spareAt / blockBytes + index;
  // These blocks end at the first bitmap. The first one alone is too small for another system.
  const end = Math.min(spare.readUInt32LE(blockBytes), endBytes / blockBytes);
  for (let index = isOwn(1) ? 1 : 0; index < end; index += 1)
    if (!isOwn(index) && !isBlank(blockAt(index))) return { ...remains, isOverwritten: true };
  return isOwn(1) ? { ...remains, kind: 'plain' } : remains;
}

export function isOverwritten(content: DiskContent): boolean {
  return content.kind === 'remains' && content.isOverwritten === true;
}

function decodeSuperBlock(block: Buffer, kind: 'plain' | 'remains'): DiskContent {
  const hasBackups = has(block, ext4.label, `${backupsLabel}\0`);
  const hasLabel = hasBackups || has(block, ext4.label, `${diskLabel}\0`);
  if (!has(block, ext4.magic, '\x53\xef') || !hasLabel) return { kind: 'other' };
  const digits = block.toString('hex', ext4.uuid, ext4.uuid + 16);
  return { kind, hasBackups, uuid: digits.replace(/^(.{8})(.{4})(.{4})(.{4})/, '$1-$2-$3-$4-') };
}
