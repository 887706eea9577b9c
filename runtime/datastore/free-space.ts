/** The size and the free space of the disk that holds a directory. */

import path from 'node:path';
import { readDiskSpace } from '../base/files/disk-space.ts';
import { existsSync, statfsSync } from '../base/host/files.ts';
import { type DiskBudget, planDiskBudget } from './disk-budget.ts';

/** The budget for the directory's disk. The directory need not exist yet, but its parent must. */
export function readDiskBudget(directory: string): DiskBudget {
  const present = existsSync(directory) ? directory : path.dirname(directory);
  const { blocks, bsize } = statfsSync(present);
  return planDiskBudget(blocks * bsize);
}

/**
 * Returns the free space of the directory's disk in bytes. It is measured at every call, because a disk can
 * fill up at any time, and statfs(2) takes only microseconds.
 */
export function freeBytes(directory: string): number {
  return readDiskSpace(directory).freeBytes;
}
