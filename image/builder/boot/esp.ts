/** Makes the boot partition: a FAT file system with the boot loader and the kernel image of slot A. */
import { truncate, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { BuildError } from '../../base/build-error.ts';
import type { BuildContext } from '../context.ts';
import type { BootChain } from '../targets.ts';
import { runTool, type Tools } from '../tools/tools.ts';
import { volumeLabelOf } from './volume-label.ts';

export interface EspOptions extends Pick<BuildContext, 'tools' | 'workDirectory'> {
  /** Default: systemd-boot. */
  readonly bootChain?: BootChain;
  readonly sizeBytes: number;
  /** The signed kernel image. */
  readonly uki: Uint8Array;
  /** The files that start the kernel image, from `uefi.ts` or `raspberry-pi.ts`. */
  readonly files: readonly BootFile[];
  readonly output: string;
}

/**
 * With systemd-boot, three kernel images exist for a moment after a new version has booted successfully: the
 * previous version's, the new version's, and the copy of the new one under its final name. A Raspberry Pi 5
 * has the kernel image of each slot twice: as it is, and unpacked.
 */
const kernelImages = { 'systemd-boot': 3, 'u-boot': 3, 'pi-firmware': 4 };
/** The minimum size of everything except the kernel images: the file system's tables, and `otherBytes`. */
const reservedBytes = 2 * 1024 * 1024;
/** Room for the boot loader and the user's configuration. */
const otherBytes = 1024 * 1024;
/**
 * The size of the file system's tables relative to the other data. FAT32 has two tables, each with four bytes
 * for every sector of 512 bytes.
 */
const tablesShare = 8 / 504;

const slotFolder = 'trivet/a';

export async function buildEsp(options: EspOptions): Promise<void> {
  checkRoom(options);
  const files = [...options.files, { target: 'EFI/Linux/trivet-a.efi', content: options.uki }];
  const label = volumeLabelOf(options.bootChain);
  // Use clusters of one sector. With larger ones, there would be too few clusters for FAT32, and firmware
  // would read the file system as FAT16.
  await writeFat({ ...options, files }, ['-F', '32', '-s', '1', '-i', '54524956', '-n', label], [slotFolder]);
}

/** Adds a file to the folder of slot A, in a finished boot partition. */
export async function addSlotFile(tools: Tools, espFile: string, source: string): Promise<void> {
  await runTool(tools, 'mcopy', ['-i', espFile, source, `::${slotFolder}/${path.basename(source)}`]);
}

/** @param kind options of mkfs.fat. */
export async function writeFat(
  options: Omit<EspOptions, 'uki'>,
  kind: readonly string[],
  folders: readonly string[] = [],
): Promise<void> {
  const { tools, files, output, workDirectory } = options;
  await writeFile(output, '');
  await truncate(output, options.sizeBytes);
  await runTool(tools, 'mkfs.fat', ['--invariant', ...kind, output]);
  await runTool(tools, 'mmd', ['-i', output, ...directoriesOf(files, folders).map((name) => `::${name}`)]);
  for (const file of files) {
    const source = 'source' in file ? file.source : path.join(workDirectory, 'boot-file');
    if ('content' in file) await writeFile(source, file.content);
    await runTool(tools, 'mcopy', ['-i', output, source, `::${file.target}`]);
  }
}

export function neededEspBytes(ukiBytes: number, bootChain: BootChain): number {
  const kernels = kernelImages[bootChain] * ukiBytes;
  return kernels + Math.max(reservedBytes, Math.ceil(kernels * tablesShare) + otherBytes);
}

function checkRoom({ uki, sizeBytes, bootChain = 'systemd-boot' }: EspOptions): void {
  const kernelImagesAtOnce = kernelImages[bootChain];
  const needed = neededEspBytes(uki.length, bootChain);
  if (needed <= sizeBytes) return;
  throw new BuildError(
    'does-not-fit',
    `The boot partition (sizes.esp) has ${mebibytes(sizeBytes)} MiB and must hold ${kernelImagesAtOnce} kernel images of ${mebibytes(uki.length)} MiB: give it ${mebibytes(needed)}M.`,
  );
}

/** Lists parent directories before their subdirectories. */
function directoriesOf(files: readonly BootFile[], folders: readonly string[]): readonly string[] {
  const found = new Set<string>();
  for (const folder of [...folders, ...files.map(({ target }) => path.posix.dirname(target))]) {
    for (let name = folder; name !== '.'; name = path.posix.dirname(name)) found.add(name);
  }
  return [...found].sort();
}

function mebibytes(bytes: number): number {
  return Math.ceil(bytes / (1024 * 1024));
}

/** A file of the boot partition. */
export type BootFile = { readonly target: string } & (
  | { readonly source: string }
  | { readonly content: string | Uint8Array }
);
