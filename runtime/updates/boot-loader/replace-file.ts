/**
 * Replaces a file on FAT so that it has its old or its new content after a power cut at any moment.
 *
 * Firmware finds a file by its directory entry, which names the first cluster and the size. When Linux
 * renames a file onto an existing one, it changes the existing entry in place, and a disk writes that one
 * sector completely or not at all. But Linux does not order this write with the others. So each step here
 * ends with a flush. The steps rely on what `fsync` writes on Linux' FAT: for a directory, the table of
 * clusters and the entries that were added or removed; for a file, also its content, and its first cluster
 * and size.
 */
import {
  closeSync,
  existsSync,
  fsyncSync,
  openSync,
  readFileSync,
  renameSync,
  unlinkSync,
  writeFileSync,
} from 'node:fs';
import path from 'node:path';
import { syncDirectory } from '../../files/durable.ts';
import { withWritableBootPartition } from '../boot-partition.ts';
import type { Device } from '../device.ts';
import { UpdateError } from '../update-error.ts';

/** A short name in capitals needs only one directory entry, which cannot be written in part. */
export const temporaryName = 'LOADER.NEW';

export function temporaryFileOf(file: string): string {
  return path.join(path.dirname(file), temporaryName);
}

/**
 * The file must exist, its temporary file must not, and the file system must be free of damage. After an
 * error, the temporary file may remain.
 */
export async function replaceFile(device: Device, file: string, content: Buffer): Promise<void> {
  const temporary = temporaryFileOf(file);
  await withWritableBootPartition(device, () => {
    writeNewFile(temporary, content);
    device.actions.dropCaches();
    if (!readFileSync(temporary).equals(content)) {
      throw new UpdateError('device', `${temporary} reads back differently, so the disk is failing.`);
    }
    keepingClusters(file, () => {
      renameSync(temporary, file);
      // Remove the temporary name before the file gets its clusters. If both names had them after a power
      // cut, removing the temporary file would destroy the file.
      syncDirectory(path.dirname(file));
      syncFile(file);
    });
  });
}

/**
 * Removes the temporary file of an interrupted `replaceFile`. The file must share no clusters with another.
 * If its chain of clusters is broken, Linux makes the file system read-only after the name is removed. So the
 * removal has a writable period of its own.
 */
export async function removeTemporaryFile(device: Device, file: string): Promise<void> {
  const temporary = temporaryFileOf(file);
  if (!existsSync(temporary)) return;
  await withWritableBootPartition(device, () =>
    keepingClusters(temporary, () => {
      unlinkSync(temporary);
      syncDirectory(path.dirname(file));
    }),
  );
}

function writeNewFile(file: string, content: Buffer): void {
  const descriptor = openSync(file, 'wx');
  try {
    syncDirectory(path.dirname(file));
    writeFileSync(descriptor, content);
    // Store the table before the entry, so that the entry never names clusters that count as free.
    syncDirectory(path.dirname(file));
    fsyncSync(descriptor);
  } finally {
    closeSync(descriptor);
  }
}

/**
 * Keeps the file open while `work` takes its name away durably. Linux frees the clusters only when the file
 * is closed. Otherwise the table could reach the disk first, and the old entry would name free clusters.
 */
function keepingClusters(file: string, work: () => void): void {
  const descriptor = openSync(file, 'r');
  try {
    work();
  } finally {
    closeSync(descriptor);
  }
  syncDirectory(path.dirname(file));
}

function syncFile(file: string): void {
  const descriptor = openSync(file, 'r');
  try {
    fsyncSync(descriptor);
  } finally {
    closeSync(descriptor);
  }
}
