/**
 * Reads what `decide.ts` needs: the boot loader in the root file system, its copies, and the state of the
 * machine.
 */

import { existsSync, readFileSync, readSync, statfsSync } from 'node:fs';
import path from 'node:path';
import { openScoped } from '../../../base/files/scoped-file.ts';
import { type FatDamage, findDamage } from '../../../base/formats/fat/damage.ts';
import { readBiosStart } from '../bios/bios-tries.ts';
import { sizeOfFiles } from '../boot-partition.ts';
import { type Device, partitionFile } from '../device.ts';
import { UpdateError } from '../update-error.ts';
import { type BootContext, type Copy, type Loader, loaderVersionOf } from './decide.ts';
import { descriptionName, descriptionSchema, pathBehindShim, programName } from './description.ts';
import { temporaryFileOf } from './replace-file.ts';
import { askSecureBoot } from './secure-boot.ts';

export function readLoader({ paths }: Device): Loader {
  const program = readFileSync(path.join(paths.bootLoader, programName));
  const text = readFileSync(path.join(paths.bootLoader, descriptionName), 'utf8');
  const version = loaderVersionOf(program);
  if (version === null) throw new UpdateError('device', `${paths.bootLoader} does not contain systemd-boot.`);
  const description = descriptionSchema.parse(JSON.parse(text));
  // The machine's first image has decided whether it has shim.
  const copies = description.copies.map((name) =>
    existsSync(path.join(paths.bootPartition, pathBehindShim(name))) ? pathBehindShim(name) : name,
  );
  return { ...description, copies, program, version };
}

export function readCopies({ paths }: Device, loader: Loader): readonly Copy[] {
  return loader.copies.map((name) => {
    const file = path.join(paths.bootPartition, name);
    return { path: name, content: existsSync(file) ? readFileSync(file) : null };
  });
}

export function readBootContext(device: Device, loader: Loader): BootContext {
  const { bootPartition, efiVariables } = device.paths;
  const { bavail, bsize } = statfsSync(bootPartition);
  const temporaryFiles = loader.copies.map((name) => temporaryFileOf(path.join(bootPartition, name)));
  return {
    secureBoot: readBiosStart(device) === null ? askSecureBoot(efiVariables, loader) : 'off',
    damage: readDamage(partitionFile(device, 'esp')),
    freeBytes: bavail * bsize + sizeOfFiles(temporaryFiles.filter((file) => existsSync(file))),
  };
}

/** Reads the partition itself, because Linux does not notice that two files share clusters. */
export function readDamage(partition: string): readonly FatDamage[] | null {
  using opened = openScoped(partition, 'r');
  return findDamage((offset, length) => {
    const bytes = Buffer.alloc(length);
    if (readSync(opened.descriptor, bytes, 0, length, offset) === length) return bytes;
    throw new UpdateError('device', `${partition} is shorter than its file system.`);
  });
}
