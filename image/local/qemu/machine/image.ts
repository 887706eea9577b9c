/**
 * Opens an image to boot: the disk, and the files for direct kernel boot. The `build.json` beside the disk
 * names these files.
 */

import { existsSync, readFileSync, statSync } from 'node:fs';
import path from 'node:path';
import {
  decodeTable,
  type PartitionTable,
  primarySectors,
} from '../../../../runtime/base/formats/gpt/gpt.ts';
import { sectorSize } from '../../../../runtime/base/formats/gpt/layout.ts';
import { extensionOf, extraFormats } from '../../../../runtime/base/formats/names.ts';
import { contentOfFile } from '../../../../runtime/base/image-archive/content.ts';
import { orNull } from '../../../../runtime/base/or-null.ts';
import { isInstaller } from '../../../../runtime/machine/installer/medium.ts';
import { type ArchitectureName, architectureNames, architectureOf } from '../../../base/architecture.ts';
import { isForPiFirmware } from '../../../builder/boot/volume-label.ts';
import { type BootChain, targetNames, targetOf } from '../../../builder/targets.ts';
import { MachineError } from './machine-error.ts';

export interface BootImage {
  /** The raw disk image. */
  readonly file: string;
  readonly sizeBytes: number;
  /** Read from the partition table, like `bootChain`. */
  readonly architecture: ArchitectureName;
  readonly bootChain: BootChain;
  /** The files for direct kernel boot. Null when no build.json beside the image names them. */
  readonly direct: {
    readonly kernelFile: string;
    readonly initrdFile: string;
    readonly commandLine: string;
  } | null;
}

/** Reads the disk and the files beside it. Throws `MachineError` `badImage` if the image cannot be used. */
export function openImage(file: string): BootImage {
  const absolute = path.resolve(file);
  if (!existsSync(absolute)) {
    throw new MachineError(
      'badImage',
      `There is no image ${file}. trivet build makes one and prints its path.`,
    );
  }
  const status = statSync(absolute);
  if (!status.isFile())
    throw new MachineError('badImage', `${file} is not a file: name the file that ends in .raw`);
  if (isInstaller(absolute))
    throw new MachineError('badImage', `${file} is an installer: name the .raw of the same build.`);
  const start = contentOfFile(absolute).read(0, primarySectors * sectorSize);
  const table = orNull(() => decodeTable(start));
  if (table === null) {
    if (extraFormats.some((format) => file.endsWith(`.${extensionOf(format)}`)))
      throw new MachineError('badImage', `${file} is a converted image: name the .raw of the same build.`);
    const hint = /\.zst$/.test(file) ? ' It is the compressed image: name the .raw beside it.' : '';
    throw new MachineError('badImage', `${file} is not a disk image: it has no GPT partition table.${hint}`);
  }
  return {
    file: absolute,
    sizeBytes: status.size,
    direct: readDirectBoot(absolute),
    ...kindOf(table, file),
  };
}

/** Finds the architecture by the type of the partition `root-a`, and the boot chain by `esp`. */
function kindOf(table: PartitionTable, file: string): Pick<BootImage, 'architecture' | 'bootChain'> {
  const typeOf = (name: string): string | undefined =>
    table.partitions.find((partition) => partition.name === name)?.type;
  const architecture = architectureNames.find(
    (name) => architectureOf(name).rootPartitionType === typeOf('root-a'),
  );
  const target = targetNames.map(targetOf).find((one) => one.bootPartitionType === typeOf('esp'));
  if (architecture !== undefined && target !== undefined) {
    const isPi5 = isForPiFirmware(file, table.partitions[0]!.firstLba * sectorSize);
    return { architecture, bootChain: isPi5 ? 'pi-firmware' : target.bootChain };
  }
  throw new MachineError(
    'badImage',
    `${file} is not a Trivet image: its partitions esp and root-a are missing or have unknown types.`,
  );
}

/**
 * Finds the files for direct kernel boot in `build.json`, the report of the build. Returns null if the report
 * is missing, belongs to another image, or names no such files.
 */
function readDirectBoot(image: string): BootImage['direct'] {
  const directory = path.dirname(image);
  const report = parseReport(path.join(directory, 'build.json'));
  if (report?.raw !== path.basename(image)) return null;
  const { kernel, initrd, cmdline } = report;
  if (kernel === undefined || initrd === undefined || cmdline === undefined) return null;
  const commandLineFile = path.join(directory, cmdline);
  if (!existsSync(commandLineFile)) return null;
  return {
    kernelFile: path.join(directory, kernel),
    initrdFile: path.join(directory, initrd),
    // QEMU's serial port has another number than a Raspberry Pi 5's.
    commandLine: readFileSync(commandLineFile, 'utf8').trim().replace('console=ttyAMA10', 'console=ttyAMA0'),
  };
}

function parseReport(file: string): Partial<Record<'raw' | 'kernel' | 'initrd' | 'cmdline', string>> | null {
  if (!existsSync(file)) return null;
  try {
    return (JSON.parse(readFileSync(file, 'utf8')) as { files?: Record<string, string> }).files ?? null;
  } catch {
    throw new MachineError('badImage', `${file} is damaged: it is not JSON. Build the image again.`);
  }
}
