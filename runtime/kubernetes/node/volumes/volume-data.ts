/**
 * Tells where on this node the data of a volume is: on the data partition, or on a further disk. An `entry`
 * is a file or directory, named as `FOLDER/NAME`, for example `claims/pvc-1`.
 *
 * For an entry on a further disk, the data partition has a symbolic link. So the node knows what a missing
 * disk holds, and never gives a pod an empty directory instead.
 */

import path from 'node:path';
import { diskDirectory, isDiskMounted, readDiskRecords } from '../../../base/files/disk-records.ts';
import { syncDirectory } from '../../../base/files/durable.ts';
import { namesIn } from '../../../base/files/optional-files.ts';
import {
  existsSync,
  lstatSync,
  mkdirSync,
  readlinkSync,
  rmSync,
  statfsSync,
  symlinkSync,
  unlinkSync,
} from '../../../base/host/files.ts';
import { ConfigError } from '../container/config-error.ts';
import { removeLabel } from './volume-labels.ts';

export type VolumeData =
  /** The helper accepts `path`. `disk` is null for the data partition. */
  | { readonly kind: 'found'; readonly path: string; readonly disk: string | null }
  | { readonly kind: 'diskMissing'; readonly disk: string }
  | { readonly kind: 'none' };

export function findVolumeData(podsDirectory: string, entry: string): VolumeData {
  const own = path.join(podsDirectory, entry);
  const status = lstatSync(own, { throwIfNoEntry: false });
  if (status?.isSymbolicLink() === false) return { kind: 'found', path: own, disk: null };
  const target = status && path.resolve(path.dirname(own), readlinkSync(own));
  for (const { name: disk, use } of readDiskRecords(podsDirectory)) {
    const onDisk = path.join(diskDirectory(podsDirectory, disk), entry);
    // Entries have no link if their disk comes from another installation.
    if (target !== undefined && target !== onDisk) continue;
    if (existsSync(onDisk)) return { kind: 'found', path: onDisk, disk };
    // A missing disk that the settings no longer name was given up.
    if (target === onDisk && use.length > 0 && !isDiskMounted(podsDirectory, disk))
      return { kind: 'diskMissing', disk };
  }
  return { kind: 'none' };
}

/**
 * Returns the path of an entry. For a new entry, it chooses the disk and creates the folder. The caller
 * creates the entry itself.
 * @throws ConfigError if the disk is missing
 */
export function placeVolumeData(podsDirectory: string, entry: string): string {
  const data = findVolumeData(podsDirectory, entry);
  if (data.kind === 'found') return data.path;
  if (data.kind === 'diskMissing') throw missingDisk(data.disk);
  const own = path.join(podsDirectory, entry);
  const chosen = path.join(directoryForNewVolumes(podsDirectory), entry);
  for (const file of [own, chosen]) mkdirSync(path.dirname(file), { recursive: true });
  rmSync(own, { force: true });
  linkVolumeData(podsDirectory, entry, chosen);
  return chosen;
}

/** Gives an entry on a further disk its link, in place of any earlier link. */
export function linkVolumeData(podsDirectory: string, entry: string, dataPath: string): void {
  const own = path.join(podsDirectory, entry);
  if (own === dataPath || linkTarget(own) === dataPath) return;
  mkdirSync(path.dirname(own), { recursive: true });
  if (linkTarget(own) !== null) unlinkSync(own);
  symlinkSync(path.relative(path.dirname(own), dataPath), own);
  syncDirectory(path.dirname(own));
}

/**
 * Returns the disk for volumes that has most free space. The data partition serves only if the settings name
 * no such disk: it is often a small card, and no volume moves by itself.
 * @throws ConfigError if all disks for volumes are missing
 */
export function directoryForNewVolumes(podsDirectory: string): string {
  const disks = readDiskRecords(podsDirectory).filter(({ use }) => use.includes('volumes'));
  if (disks[0] === undefined) return podsDirectory;
  const [emptiest] = disks
    .filter(({ name }) => isDiskMounted(podsDirectory, name))
    .map(({ name }) => diskDirectory(podsDirectory, name))
    .toSorted((a, b) => freeBytes(b) - freeBytes(a));
  if (emptiest === undefined) throw missingDisk(disks[0].name);
  return emptiest;
}

/** Returns the names of a folder's entries on all disks, including the missing ones. */
export function listVolumeData(podsDirectory: string, folder: string): readonly string[] {
  const disks = readDiskRecords(podsDirectory).map(({ name }) => diskDirectory(podsDirectory, name));
  return [...new Set([podsDirectory, ...disks].flatMap((top) => namesIn(path.join(top, folder))))];
}

/** Returns the data partition, whose `disk` is null, and the further disks that are mounted. */
export function mountedDisks(podsDirectory: string): readonly { disk: string | null; top: string }[] {
  const further = readDiskRecords(podsDirectory).filter(({ name }) => isDiskMounted(podsDirectory, name));
  return [
    { disk: null, top: podsDirectory },
    ...further.map(({ name }) => ({ disk: name, top: diskDirectory(podsDirectory, name) })),
  ];
}

/** Returns the `top` of the disk that has this path. */
export function diskTopOf(podsDirectory: string, file: string): string {
  const [first, disk] = path.relative(podsDirectory, file).split(path.sep);
  return first === 'disks' && disk ? diskDirectory(podsDirectory, disk) : podsDirectory;
}

/** Removes the link and the label of data that has left its place. */
export function forgetVolumeData(podsDirectory: string, dataPath: string): void {
  const own = path.join(podsDirectory, path.relative(diskTopOf(podsDirectory, dataPath), dataPath));
  if (linkTarget(own) === dataPath) unlinkSync(own);
  removeLabel(dataPath);
}

/** Removes the link of an entry whose disk is gone. It never removes data. */
export function unlinkVolumeData(podsDirectory: string, entry: string): void {
  const own = path.join(podsDirectory, entry);
  if (linkTarget(own) !== null) unlinkSync(own);
}

function linkTarget(file: string): string | null {
  const isLink = lstatSync(file, { throwIfNoEntry: false })?.isSymbolicLink();
  return isLink ? path.resolve(path.dirname(file), readlinkSync(file)) : null;
}

function freeBytes(directory: string): number {
  const { bavail, bsize } = statfsSync(directory);
  return bavail * bsize;
}

function missingDisk(name: string): ConfigError {
  return new ConfigError(`the disk "${name}" of this node is missing: "trivet status" says what to do`);
}
