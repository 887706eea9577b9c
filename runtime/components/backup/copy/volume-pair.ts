/** Copies the files of one volume of this node into another, through the helper. */

import path from 'node:path';
import { namesIn } from '../../../base/files/optional-files.ts';
import { askHelper, HelperError } from '../../../base/helper.ts';
import { mkdirSync, rmSync } from '../../../base/host/files.ts';
import { randomUUID } from '../../../base/host/random.ts';
import type { ApiObject } from '../../../kubernetes/api/objects/object-bytes.ts';
import { keyOf } from '../../../kubernetes/client/object-ref.ts';
import { recordOf } from '../../../kubernetes/controllers/volumes/replicated-class.ts';
import { makeRoom } from '../../../kubernetes/node/volumes/empty-trash.ts';
import { diskTopOf, findVolumeData } from '../../../kubernetes/node/volumes/volume-data.ts';
import { annotate } from '../../annotate.ts';
import { roomIn, spareBytesIn } from '../../storage/node/free-space.ts';
import { volumeRefOf } from '../claims.ts';
import { backupPaths } from '../paths.ts';
import { type BackupContext, trashOf } from '../site.ts';
import { describeClaim, privilegedAnnotation } from '../volumes/describe-volume.ts';
import { openVolume, whileOpen } from '../volumes/open-volume.ts';

export type VolumePair = Awaited<ReturnType<typeof openPair>>;

/** A copy that has reached the spare room goes on only if the trash gives it at least this much. */
const stepBytes = 64 * 2 ** 20;

/** No pod may have the claim `target`. The volumes stay open until `stack` is disposed. */
export async function openPair(
  site: BackupContext,
  { source, target }: Readonly<Record<'source' | 'target', ApiObject>>,
  stack: AsyncDisposableStack,
) {
  const { client, config } = site;
  const { pods, indexes } = backupPaths(config());
  const [facts, volume] = await Promise.all([describeClaim(site, source), client.get(volumeRefOf(target))]);
  if (facts.isPrivileged) await annotate(client, volumeRefOf(target), { [privilegedAnnotation]: 'true' });
  // This may run beside the node's other jobs, and must not close their volumes.
  const holder = randomUUID();
  const from = await openVolume(site, source, stack, holder);
  const to = await openVolume(site, target, stack, holder);
  const ask = (request: Parameters<typeof askHelper>[0]) =>
    whileOpen([from, to], site.signal, (ended) => askHelper(request, config().containers.helper, ended));
  mkdirSync(indexes, { recursive: true });
  const index = path.join(indexes, volume.metadata.name ?? '');
  // A replicated volume has reserved its blocks.
  const top = recordOf(volume) === null ? diskTopOf(pods, to.directory) : null;
  const pass = async (isLast: boolean): Promise<void> => {
    const guard = top === null ? {} : { spareBytes: Math.ceil(spareBytesIn(top, pods)) };
    try {
      await ask({
        operation: 'copyTree',
        source: from.directory,
        target: to.directory,
        index,
        isLast,
        ...guard,
      });
    } catch (error) {
      if (!(error instanceof HelperError) || error.code !== 'ENOSPC') throw error;
      if (top !== null && (await takeFromTrash(site, top))) return await pass(isLast);
      throw new Error(
        `${site.nodeName()} has no space left for the copy of ${keyOf(source)}: free some space, or add a disk.`,
      );
    }
  };
  return {
    facts,
    /** Pods may write meanwhile. It makes the last pass short. */
    earlyPass: () => pass(false),
    /** The target is exact if nothing writes meanwhile. With `rereads`, the times of files do not count. */
    lastPass: (rereads = false) => {
      if (rereads) rmSync(index, { force: true });
      return pass(true);
    },
    /** Makes the last pass survive a power cut. */
    sync: async () => void (await ask({ operation: 'syncTree', path: to.directory })),
  };
}

/** Returns whether the disk has got room. */
async function takeFromTrash(site: BackupContext, top: string): Promise<boolean> {
  const trash = trashOf(site);
  const isShort = () => roomIn(top, trash.podsDirectory, 0) < stepBytes;
  // A disk that is not short of bytes lacks inodes.
  if (!isShort() || roomIn(top, trash.podsDirectory) < stepBytes) return false;
  await makeRoom(trash, top, isShort);
  return !isShort();
}

/** Removes the indexes of volumes that have left this node. */
export function removeIndexes({ config }: BackupContext): void {
  const { pods, indexes } = backupPaths(config());
  for (const name of namesIn(indexes))
    if (['claims', 'replicas'].every((folder) => findVolumeData(pods, `${folder}/${name}`).kind === 'none'))
      rmSync(path.join(indexes, name), { force: true });
}
