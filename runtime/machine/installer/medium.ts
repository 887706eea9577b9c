/** The files of an installer's medium. Only the version that has built a medium reads them whole. */
import { createHash } from 'node:crypto';
import { readGeometry, usedRanges } from '../../base/formats/fat/used.ts';
import type { PartitionTable } from '../../base/formats/gpt/gpt.ts';
import { open } from '../../base/host/async-files.ts';
import { orNull } from '../../base/or-null.ts';
import type { SystemDiskRule } from '../../config/disks-schema.ts';
import { readBytes } from '../disks/disk-content.ts';

/** The label of the ISO 9660 file system. */
export const mediumLabel = 'TRIVET_INSTALLER';
/** Has a list of `ListedMachine`. Without this file, every machine is installed with the image alone. */
export const machinesFile = 'machines.json';

export interface Content {
  readonly sizeBytes: number;
  readonly sha256: string;
}

/** Part of the installer's signed kernel image. */
export interface InstallerManifest {
  /** The image's name and version. */
  readonly title: string;
  readonly disk: SystemDiskRule;
  readonly table: PartitionTable;
  readonly imageBytes: number;
  readonly minDiskBytes: number;
  /** The boot loader's path on the boot partition. */
  readonly loader: string;
  /** The code for a BIOS, in base64: the start of the first sector, and the sectors after the table. */
  readonly bios?: { readonly bootCode: string; readonly core: string };
  /** For `trivet factory install`, which also reads `title`, `loader`, `bios` and the names in `contents`. */
  readonly factoryProtocol?: number;
  /** By the partition's name, which is also the name of its file on the medium. */
  readonly contents: Readonly<Record<string, Content>>;
}

export interface ListedMachine {
  /** Null for any machine. */
  readonly serial: string | null;
  /** The texts of `trivet.yaml` and `machine.yaml`, by these names. */
  readonly files: Readonly<Record<string, string>>;
}

const labelOffset = 32_808;

export function hasMediumLabel(start: Uint8Array): boolean {
  return Buffer.from(mediumLabel).equals(start.subarray(labelOffset, labelOffset + mediumLabel.length));
}

/** Whether a file or disk is an installer's medium. */
export function isInstaller(file: string): boolean {
  return orNull(() => hasMediumLabel(readBytes(file, 0, labelOffset + mediumLabel.length))) ?? false;
}

/** Describes a file, or a range of it. */
export async function describeContent(file: string, start = 0, maxBytes = Infinity): Promise<Content> {
  const hash = createHash('sha256');
  let sizeBytes = 0;
  for await (const piece of readPieces(file, start, maxBytes)) {
    hash.update(piece);
    sizeBytes += piece.length;
  }
  return { sizeBytes, sha256: hash.digest('hex') };
}

/** Each piece is valid until the next one is requested. */
export async function* readPieces(file: string, start: number, maxBytes: number): AsyncGenerator<Buffer> {
  await using handle = await open(file);
  const buffer = Buffer.allocUnsafe(4 * 2 ** 20);
  for (let done = 0; done < maxBytes;) {
    const { bytesRead } = await handle.read(
      buffer,
      0,
      Math.min(buffer.length, maxBytes - done),
      start + done,
    );
    if (bytesRead === 0) return;
    yield buffer.subarray(0, bytesRead);
    done += bytesRead;
  }
}

/** Cuts the free clusters off the end of a file with a FAT32 file system. */
export async function trimFat(file: string): Promise<void> {
  await using handle = await open(file, 'r+');
  const geometry = readGeometry((await handle.read({ position: 0 })).buffer)!;
  const table = Buffer.alloc(geometry.tableBytes);
  await handle.read(table, 0, table.length, geometry.tableOffset);
  await handle.truncate(usedRanges(geometry, table).at(-1)!.to);
}
