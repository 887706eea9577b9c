/** The work of a replacement on the nodes that have the old and the new volume. */

import path from 'node:path';
import { readDiskRecords } from '../../../base/files/disk-records.ts';
import { readDiskSpace } from '../../../base/files/disk-space.ts';
import { makeDirectoryDurably } from '../../../base/files/durable.ts';
import { randomUUID } from '../../../base/host/random.ts';
import type { SavedVolume } from '../../../cluster/backup/manifest.ts';
import type { ApiObject } from '../../../kubernetes/api/objects/object-bytes.ts';
import { annotationOf } from '../../../kubernetes/api/objects/object-state.ts';
import { cri } from '../../../kubernetes/node/engine/cri-messages.ts';
import { podUidLabel } from '../../../kubernetes/node/pods/labels.ts';
import { makeRoom, trashBytes } from '../../../kubernetes/node/volumes/empty-trash.ts';
import { entryOf } from '../../../kubernetes/node/volumes/local-directory.ts';
import {
  diskTopOf,
  findVolumeData,
  linkVolumeData,
  mountedDisks,
} from '../../../kubernetes/node/volumes/volume-data.ts';
import { annotate } from '../../annotate.ts';
import { roomIn } from '../../storage/node/free-space.ts';
import type { DiskRoom, ItemJob, ReadJob } from '../calls.ts';
import { claimRefOf, volumeRefOf } from '../claims.ts';
import { backupPaths } from '../paths.ts';
import { provideRepository } from '../repository/catalog.ts';
import { exitCodes, summaryOf } from '../restic/output.ts';
import { openSession } from '../restic/session.ts';
import { startVolumeContainer } from '../restic/volume-container.ts';
import { fillVolume } from '../restore/fill-volume.ts';
import { readAccess } from '../restore/orders.ts';
import type { BackupContext } from '../site.ts';
import { trashOf } from '../site.ts';
import { dataPartition, topOfDisk } from '../stores/transfers.ts';
import { describeClaim, measureFiles } from '../volumes/describe-volume.ts';
import { openVolume, requireNode } from '../volumes/open-volume.ts';
import { saveWithoutHooks } from '../volumes/save-group.ts';
import { filledAnnotation, isDirect, stagingRef } from './replacement.ts';

/** Leaves out the disks that are not for volumes. */
export function surveyDisks(site: BackupContext): readonly DiskRoom[] {
  requireNode(site);
  const { pods } = backupPaths(site.config());
  const names = readDiskRecords(pods).flatMap(({ name, use }) => (use.includes('volumes') ? name : []));
  return mountedDisks(pods)
    .filter(({ disk }) => disk === null || names.includes(disk))
    .map(({ disk, top }) => ({
      disk: disk ?? dataPartition,
      bytes: roomIn(top, pods),
      isUsual: disk !== null || names.length === 0,
    }));
}

/** `disk` and `freeBytes` are meaningful for a local volume. */
export async function surveyVolume(site: BackupContext, claim: ApiObject) {
  const { pods } = backupPaths(site.config());
  await using stack = new AsyncDisposableStack();
  // This runs beside the node's other jobs, and must not close their volume.
  const { directory } = await openVolume(site, claim, stack, randomUUID());
  const top = diskTopOf(pods, directory);
  const { freeBytes, reservedBytes } = readDiskSpace(top);
  return {
    ...(await measureFiles(site, directory)),
    disk: top === pods ? dataPartition : path.basename(top),
    freeBytes: freeBytes - reservedBytes + trashBytes(pods, top),
  };
}

/**
 * Saves the old volume in the move's own repository. The last pass reads every file again, and must miss
 * none.
 */
export async function copyOldVolume(
  site: BackupContext,
  { replacement, index }: ItemJob,
): Promise<SavedVolume> {
  const { engine } = requireNode(site).localPods();
  const { items: sandboxes } = await engine.listPodSandbox({});
  // A pod that was deleted by force leaves the API before it ends.
  if (
    sandboxes.some(
      ({ state, labels }) =>
        state === cri.sandboxState.ready && replacement.stopped.includes(labels[podUidLabel] ?? ''),
    )
  )
    throw new Error('A pod of the PVC still runs.');
  const claim = await site.client.get(claimRefOf(replacement.items[index]!));
  const facts = await describeClaim(site, claim);
  await using stack = new AsyncDisposableStack();
  const session = stack.use(
    await openSession(site, await readAccess(site.client, replacement, ''), site.signal),
  );
  const isFirst = replacement.step === 'precopy';
  if (isFirst) await provideRepository(session);
  const volume = await openVolume(site, claim, stack);
  const { restic } = stack.use(
    await startVolumeContainer(
      engine,
      session,
      new Map([[facts.directory, volume]]),
      'read',
      facts.isPrivileged,
    ),
  );
  const words = [
    'backup',
    '--json',
    '--no-scan',
    '--one-file-system',
    '--force',
    `/volumes/${facts.directory}`,
  ];
  const { snapshot, bytes } = summaryOf(await restic(words, isFirst ? exitCodes.unreadFiles : 0));
  const size = await measureFiles(site, volume.directory);
  return {
    ...facts,
    ...size,
    snapshot,
    hasHoles: bytes > size.bytes,
    folder: '',
    consistency: 'idle',
    frozenSeconds: 0,
  };
}

/** Saves claims in the replacement's own repository, as they are at one instant. */
export async function readThroughRepository(
  site: BackupContext,
  { replacement, claims }: ReadJob,
): Promise<readonly SavedVolume[]> {
  const repository = await readAccess(site.client, replacement, '');
  {
    await using session = await openSession(site, repository, site.signal);
    await provideRepository(session);
  }
  return await saveWithoutHooks(site, { repository, claims });
}

export async function fillNewVolume(site: BackupContext, { replacement, index }: ItemJob): Promise<void> {
  const { id, address, items } = replacement;
  const { disk, source } = items[index]!;
  const staging = await site.client.get(stagingRef(id, index));
  // A repeated job must not touch files that a pod uses by now.
  if (annotationOf(staging, filledAnnotation) !== '' || source === null) return;
  // The step `read` has written a direct copy.
  if (!isDirect(replacement)) {
    if (disk !== null) await placeOnDisk(site, staging, disk, source.bytes);
    const filling = { id, address, source, overwrites: 'nothing' } as const;
    await fillVolume(site, staging, filling, disk === null ? undefined : () => checkRoom(site, disk));
  }
  // The change of the volume lets its node report the new files at once.
  for (const ref of [volumeRefOf(staging), stagingRef(id, index)])
    await annotate(site.client, ref, { [filledAnnotation]: source.snapshot });
}

export async function placeOnDisk(
  site: BackupContext,
  staging: ApiObject,
  disk: string,
  bytes: number,
): Promise<void> {
  const trash = trashOf(site);
  const { podsDirectory, ask } = trash;
  const entry = entryOf(await site.client.get(volumeRefOf(staging)));
  if (findVolumeData(podsDirectory, entry).kind !== 'none') return;
  const top = topOfDisk(podsDirectory, disk);
  await makeRoom(trash, top, () => roomIn(top, podsDirectory, 0) < bytes);
  const directory = path.join(top, entry);
  makeDirectoryDurably(path.dirname(directory));
  linkVolumeData(podsDirectory, entry, directory);
  await ask({ operation: 'makeDirectory', path: directory, mode: 0o777 });
}

/** The plan has counted the source's blocks, but restic fills small holes, and pods write too. */
function checkRoom(site: BackupContext, disk: string): Error | null {
  const { pods } = backupPaths(site.config());
  if (roomIn(topOfDisk(pods, disk), pods) > 0) return null;
  return new Error(
    `${site.nodeName()} has no space left for the new volume: free some space, or add a disk.`,
  );
}
