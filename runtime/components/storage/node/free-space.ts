/** How much of a disk the copies of volumes may reserve. */

import { statfsSync, statSync } from 'node:fs';
import { diskDirectory, imagesDiskOf } from '../../../base/files/disk-records.ts';
import { spareBytesOf } from '../../../kubernetes/node/images/plentiful-disk.ts';
import { sizeText } from '../volume-object.ts';
import { metadataBytes } from './drbd.ts';

/** This share stays free on a disk that has neither pods nor images. */
const otherDiskShare = 0.02;

export function roomIn(directory: string, podsDirectory: string): number {
  const { bavail, blocks, bsize } = statfsSync(directory);
  const images = imagesDiskOf(podsDirectory);
  const watched = [podsDirectory, ...(images === null ? [] : [diskDirectory(podsDirectory, images)])];
  const isShared = watched.some((one) => statSync(one).dev === statSync(directory).dev);
  const spareBlocks = isShared ? spareBytesOf(blocks * bsize) / bsize : blocks * otherDiskShare;
  const bytes = Math.floor(bavail - spareBlocks) * bsize;
  return Math.max(0, bytes - metadataBytes(bytes));
}

export function requireRoom(directory: string, podsDirectory: string, bytes: number): void {
  if (roomIn(directory, podsDirectory) < bytes)
    throw new Error(`its disk has no room for ${sizeText(bytes)} more`);
}
