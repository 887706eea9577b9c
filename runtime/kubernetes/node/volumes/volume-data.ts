/**
 * Tells where on this node the data of a volume is: on the data partition, or on a further disk. An `entry`
 * is a file or directory, named as `FOLDER/NAME`, for example `claims/pvc-1`.
 *
 * For an entry on a further disk, the data partition has a symbolic link. So the node knows what a missing
 * disk holds, and version 0.2, whose helper follows no link, cannot give a pod an empty directory instead.
 */

import { existsSync, lstatSync, mkdirSync, readlinkSync, rmSync, statfsSync, symlinkSync } from 'node:fs';
import path from 'node:path';
import { diskDirectory, isDiskMounted, readDiskRecords } from '../../../base/files/disk-records.ts';
import { syncDirectory } from '../../../base/files/durable.ts';
import type { AskHelper } from '../../../base/helper.ts';
import { ConfigError } from '../container/config-error.ts';
import { namesIn } from '../logs/log-files.ts';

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
  if (chosen !== own) {
    symlinkSync(path.relative(path.dirname(own), chosen), own);
    syncDirectory(path.dirname(own));
  }
  return chosen;
}

/**
 * Returns the disk for volumes that has most free space. The data partition serves only if the settings name
 * no such disk: it is often a small card, and a volume never moves.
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

/** @throws ConfigError if the disk is missing, HelperError */
export async function removeVolumeData(podsDirectory: string, entry: string, ask: AskHelper): Promise<void> {
  const data = findVolumeData(podsDirectory, entry);
  if (data.kind === 'diskMissing') throw missingDisk(data.disk);
  if (data.kind === 'found') await ask({ operation: 'remove', path: data.path });
  rmSync(path.join(podsDirectory, entry), { force: true });
}

function freeBytes(directory: string): number {
  const { bavail, bsize } = statfsSync(directory);
  return bavail * bsize;
}

function missingDisk(name: string): ConfigError {
  return new ConfigError(`the disk "${name}" of this node is missing: "trivet status" says what to do`);
}
