/**
 * The list of a machine's further disks. `runtime/machine/disks` writes it and mounts the disks, and the
 * agent reads it. It is on the data partition, so a disk that is missing is still listed.
 */

import path from 'node:path';
import * as z from 'zod';
import { existsSync, readFileSync } from '../host/files.ts';
import { defineRecord } from '../records/record.ts';

const diskSchema = z.object({
  name: z.string(),
  /** Empty if the settings no longer name the disk. It then only serves the volumes that it has. */
  use: z.array(z.enum(['volumes', 'images', 'backups'])).readonly(),
  /** Identifies the file system, or the LUKS header around it. Null until a disk is chosen. */
  uuid: z.string().nullable(),
  /** False from the choice of a disk until its file system is complete. */
  isFormatted: z.boolean(),
  /** Why the disk is not mounted, and what to do. Empty if it was mounted. */
  problem: z.string(),
});
export type DiskRecord = Readonly<z.infer<typeof diskSchema>>;

export const disksRecord = defineRecord({
  title: 'the list of further disks',
  place: { file: 'pods/disks/disks.json' },
  version: 1,
  schema: z.array(diskSchema).readonly(),
  empty: [],
  whenDamaged: {
    advice: 'Repair the file, or reinstall the machine. Without it, volumes on these disks seem to be gone.',
  },
});

/** A file at the top of each disk. It tells a mounted disk from an empty mount point. */
export const diskMark = 'trivet-disk';

export function diskRecordsFile(podsDirectory: string): string {
  return path.join(podsDirectory, 'disks', 'disks.json');
}

/** The mount point. It is below the pods' directory, because the helper accepts only paths there. */
export function diskDirectory(podsDirectory: string, name: string): string {
  return path.join(podsDirectory, 'disks', name);
}

export function readDiskRecords(podsDirectory: string): readonly DiskRecord[] {
  const file = diskRecordsFile(podsDirectory);
  return disksRecord.decode(existsSync(file) ? readFileSync(file, 'utf8') : null);
}

export function isDiskMounted(podsDirectory: string, name: string): boolean {
  return existsSync(path.join(diskDirectory(podsDirectory, name), diskMark));
}

/** Returns the name of the mounted disk for container images; null if there is none. */
export function imagesDiskOf(podsDirectory: string): string | null {
  const disk = readDiskRecords(podsDirectory).find(({ use }) => use.includes('images'));
  return disk && isDiskMounted(podsDirectory, disk.name) ? disk.name : null;
}
