/** How much of a disk the copies of volumes may reserve. */

import { statfsSync, statSync } from 'node:fs';
import { diskDirectory, imagesDiskOf } from '../../../base/files/disk-records.ts';
import { sizeText } from '../volume-object.ts';
import { metadataBytes } from './drbd.ts';

/**
 * This share of the data partition and of the disk for images stays free, so that a new copy never makes the
 * node evict pods.
 */
const dataPartitionShare = 0.15;
const otherDiskShare = 0.02;

export function roomIn(directory: string, podsDirectory: string): number {
  const { bavail, blocks, bsize } = statfsSync(directory);
  const images = imagesDiskOf(podsDirectory);
  const watched = [podsDirectory, ...(images === null ? [] : [diskDirectory(podsDirectory, images)])];
  const isShared = watched.some((one) => statSync(one).dev === statSync(directory).dev);
  const bytes = Math.floor(bavail - blocks * (isShared ? dataPartitionShare : otherDiskShare)) * bsize;
  return Math.max(0, bytes - metadataBytes(bytes));
}

export function requireRoom(directory: string, podsDirectory: string, bytes: number): void {
  if (roomIn(directory, podsDirectory) < bytes)
    throw new Error(`its disk has no room for ${sizeText(bytes)} more`);
}
