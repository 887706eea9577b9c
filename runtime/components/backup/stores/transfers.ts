/**
 * The temporary repositories through which claims move. Each is the folder `transfers/ID` of a disk for
 * volumes.
 */

import path from 'node:path';
import { readdir, rm } from '../../../base/host/async-files.ts';
import type { FileAnswer, FileRequest } from '../../../cluster/backup/repository.ts';
import { mountedDisks } from '../../../kubernetes/node/volumes/volume-data.ts';
import { roomIn } from '../../storage/node/free-space.ts';
import { answerFromDirectory } from './directory-files.ts';

/** Stands for the data partition where a disk is named. */
export const dataPartition = 'data-partition';

export function topOfDisk(podsDirectory: string, name: string): string {
  const found = mountedDisks(podsDirectory).find(({ disk }) => (disk ?? dataPartition) === name);
  if (found === undefined) throw new Error(`The disk "${name}" is missing: "trivet status" says what to do.`);
  return found.top;
}

export const transferRoot = (disk: string, id: string): string => `transfer/${disk}/${id}`;

/** Returns null if the root is no transfer. */
export function answerTransfer(
  podsDirectory: string,
  root: string,
  request: FileRequest,
): Promise<FileAnswer> | null {
  const [, disk, id] = /^transfer\/([\w-]+)\/([\w-]+)$/.exec(root) ?? [];
  if (disk === undefined || id === undefined) return null;
  const top = topOfDisk(podsDirectory, disk);
  return answerFromDirectory(path.join(top, 'transfers', id), request, roomIn(top, podsDirectory)).catch(
    (error: NodeJS.ErrnoException) => {
      throw error.code === 'ENOSPC'
        ? new Error(`The disk "${disk}" is full: free some space, and try again.`)
        : error;
    },
  );
}

/** @param readUsed returns the roots that are still needed. It is called only if there are transfers. */
export async function removeTransfers(
  podsDirectory: string,
  readUsed: () => Promise<readonly string[]>,
): Promise<void> {
  for (const { disk, top } of mountedDisks(podsDirectory))
    for (const id of await readdir(path.join(top, 'transfers')).catch(() => []))
      if (!(await readUsed()).includes(transferRoot(disk ?? dataPartition, id)))
        await rm(path.join(top, 'transfers', id), { recursive: true, force: true });
}
