/**
 * Replaces a file on FAT atomically. Whenever the power is cut, the file has either its old or its new
 * content.
 *
 * Firmware finds a file by its directory entry, which names the first cluster and the size. When Linux
 * renames a file onto an existing file, it changes the existing entry in place. A disk writes that one sector
 * completely or not at all. But Linux may reorder this write and the other writes, so each step here ends
 * with a flush.
 *
 * The steps rely on how `fsync` works on Linux' FAT. For a directory, it writes the table of clusters, and
 * the entries that were added or removed. For a file, it also writes the content, and the first cluster and
 * size in the file's entry.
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
import { syncDirectory } from '../../../base/files/durable.ts';
import { openScoped } from '../../../base/files/scoped-file.ts';
import { withWritableBootPartition } from '../boot-partition.ts';
import type { Device } from '../device.ts';
import { UpdateError } from '../update-error.ts';

/** An upper-case 8.3 name needs only one directory entry, so a power cut cannot leave it half written. */
export const temporaryName = 'LOADER.NEW';

export function temporaryFileOf(file: string): string {
  return path.join(path.dirname(file), temporaryName);
}

/**
 * Preconditions: the file exists, its temporary file does not exist, and the file system is undamaged. After
 * an error, the temporary file may remain.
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
      // Flush the removal of the temporary name first, and then the file's entry with the new clusters. If
      // both names pointed to these clusters after a power cut, removing the temporary file would destroy the
      // file.
      syncDirectory(path.dirname(file));
      syncFile(file);
    });
  });
}

/**
 * Removes the temporary file of an interrupted `replaceFile`. The temporary file must share no clusters with
 * another file. If its chain of clusters is broken, Linux makes the file system read-only after the name is
 * removed. So the removal has its own call of `withWritableBootPartition`, and later writes remount the
 * partition as writable again.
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
  using opened = openScoped(file, 'wx');
  syncDirectory(path.dirname(file));
  writeFileSync(opened.descriptor, content);
  // Flush the table of clusters before the file's entry, so that the entry never points to free clusters.
  syncDirectory(path.dirname(file));
  fsyncSync(opened.descriptor);
}

/**
 * Keeps the file open while `work` removes or replaces its directory entry and flushes that change. Linux
 * does not free the clusters of an open file. If they were freed earlier, the table of clusters could reach
 * the disk first, and the old entry would point to free clusters.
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
  using opened = openScoped(file, 'r');
  fsyncSync(opened.descriptor);
}
