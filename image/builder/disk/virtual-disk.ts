/** Reads the raw image as a larger disk, whose backup partition table is at its new end. */
import { open } from 'node:fs/promises';
import { crc32 } from 'node:zlib';
import { backupSectors, primarySectors } from '../../../runtime/base/formats/gpt/gpt.ts';
import * as gpt from '../../../runtime/base/formats/gpt/layout.ts';
import { decodeRecord, encodeRecord } from '../../../runtime/base/formats/struct.ts';
import { pieces } from './write-disk.ts';

export interface VirtualDisk {
  readonly sizeBytes: number;
  /** In ascending order, and at whole mebibytes. Gaps are zeros. A piece is valid until the next one. */
  readonly pieces: () => AsyncIterable<{ readonly at: number; readonly piece: Buffer }>;
}

const mebibyte = 2 ** 20;
const { sectorSize } = gpt;

/** @param sizeBytes whole mebibytes, like the image. Default: the image stays as it is. */
export async function openVirtualDisk(raw: string, sizeBytes?: number): Promise<VirtualDisk> {
  await using file = await open(raw);
  const { size } = await file.stat();
  if (sizeBytes === undefined) return { sizeBytes: size, pieces: () => pieces(raw) };
  if (sizeBytes <= size) throw new RangeError('a virtual disk must be larger than its image');
  const { buffer: start } = await file.read(Buffer.alloc(primarySectors * sectorSize));
  const { primary, backup } = moveBackup(start, sizeBytes / sectorSize);
  return {
    sizeBytes,
    async *pieces() {
      for await (const { at, piece } of pieces(raw)) {
        if (at === 0) piece.set(primary);
        piece.subarray(Math.max(0, size - backup.length - at)).fill(0);
        yield { at, piece };
      }
      yield {
        at: sizeBytes - mebibyte,
        piece: Buffer.concat([Buffer.alloc(mebibyte - backup.length), backup]),
      };
    },
  };
}

/** Changes only the fields that depend on the size, so that boot code and flags stay as they are. */
function moveBackup(start: Buffer, diskSectors: number): { primary: Buffer; backup: Buffer } {
  const old = decodeRecord(gpt.header, start, sectorSize);
  const [lastLba, entriesLba] = [BigInt(diskSectors - 1), BigInt(diskSectors - backupSectors)];
  const encodeHeader = (changes: Partial<typeof old>): Uint8Array => {
    const record = { ...old, ...changes, lastUsableLba: entriesLba - 1n, headerCrc: 0 };
    const headerCrc = crc32(encodeRecord(gpt.header, gpt.headerSize, record));
    return encodeRecord(gpt.header, sectorSize, { ...record, headerCrc });
  };
  const primary = Buffer.from(start);
  primary.set(encodeHeader({ otherLba: lastLba }), sectorSize);
  const entry = primary.subarray(gpt.protectiveEntryOffset);
  // A hybrid boot record begins with another entry, and does not state the size of the disk.
  if (entry[gpt.protectiveEntry.type.offset] === gpt.gptType)
    entry.writeUInt32LE(Math.min(diskSectors - 1, 0xffffffff), gpt.protectiveEntry.sizeInSectors.offset);
  const last = encodeHeader({ ownLba: lastLba, otherLba: 1n, entriesLba });
  return { primary, backup: Buffer.concat([start.subarray(2 * sectorSize), last]) };
}
