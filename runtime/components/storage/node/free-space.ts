/** How much of a disk the copies of volumes may reserve. */

import { diskDirectory, imagesDiskOf } from '../../../base/files/disk-records.ts';
import { statfsSync, statSync } from '../../../base/host/files.ts';
import { spareBytesOf } from '../../../kubernetes/node/images/plentiful-disk.ts';
import { makeRoom, trashBytes } from '../../../kubernetes/node/volumes/empty-trash.ts';
import type { TrashContext } from '../../../kubernetes/node/volumes/trash.ts';
import { sizeText } from '../volume-object.ts';
import { metadataBytes } from './drbd.ts';

/** This share stays free on a disk that has neither pods nor images. */
const otherDiskShare = 0.02;

/** Counts the trash as free, because `requireRoom` empties it. */
export function roomIn(
  directory: string,
  podsDirectory: string,
  freeable = trashBytes(podsDirectory, directory),
): number {
  const { bavail, bsize } = statfsSync(directory);
  const bytes = Math.floor(bavail - spareBytesIn(directory, podsDirectory) / bsize) * bsize + freeable;
  return Math.max(0, bytes - metadataBytes(bytes));
}

/** The space that new volumes and copies leave free on the disk of `directory`. */
export function spareBytesIn(directory: string, podsDirectory: string): number {
  const { blocks, bsize } = statfsSync(directory);
  const images = imagesDiskOf(podsDirectory);
  const watched = [podsDirectory, ...(images === null ? [] : [diskDirectory(podsDirectory, images)])];
  const isShared = watched.some((one) => statSync(one).dev === statSync(directory).dev);
  return isShared ? spareBytesOf(blocks * bsize) : blocks * bsize * otherDiskShare;
}

export async function requireRoom(trash: TrashContext, directory: string, bytes: number): Promise<void> {
  const isShort = () => roomIn(directory, trash.podsDirectory, 0) < bytes;
  // The trash stays if even its space would not be enough.
  if (roomIn(directory, trash.podsDirectory) >= bytes) await makeRoom(trash, directory, isShort);
  if (isShort()) throw new Error(`its disk has no room for ${sizeText(bytes)} more`);
}
