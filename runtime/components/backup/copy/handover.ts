/** The work of a handover on the node that has the claim. `snapshots/handover-snapshots.ts` asks for it. */

import { readBootId } from '../../../base/boot-id.ts';
import { timeOf } from '../../../base/clock.ts';
import { askHelper } from '../../../base/helper.ts';
import { existsSync } from '../../../base/host/files.ts';
import { randomUUID } from '../../../base/host/random.ts';
import type { ApiObject } from '../../../kubernetes/api/objects/object-bytes.ts';
import { keyOf, resources } from '../../../kubernetes/client/object-ref.ts';
import {
  cloneSourceOf,
  isBegun,
  snapshotTimeAnnotation,
  snapshotTimeOf,
} from '../../../kubernetes/controllers/volumes/copy-marks.ts';
import { claimSpecOf } from '../../../kubernetes/controllers/volumes/find-volume.ts';
import { isRestoring } from '../../../kubernetes/controllers/volumes/restore-marks.ts';
import { isNearlyFull, trashBytes } from '../../../kubernetes/node/volumes/empty-trash.ts';
import { diskTopOf, findVolumeData, mountedDisks } from '../../../kubernetes/node/volumes/volume-data.ts';
import { annotate } from '../../annotate.ts';
import { claimRefOf } from '../claims.ts';
import { backupPaths } from '../paths.ts';
import type { BackupContext } from '../site.ts';
import { openVolume, whileOpen } from '../volumes/open-volume.ts';
import { openPair } from './volume-pair.ts';

/** A claim whose files cannot be listed in this time has no fingerprint. */
export const maxFingerprintSeconds = 10;

/** Run these jobs one at a time, because a finished snapshot must never be written again. */
export async function finishCopy(site: BackupContext, { metadata }: ApiObject) {
  const { client, clock } = site;
  const target = await client.get(claimRefOf(metadata));
  const isLive = target.metadata.uid === metadata.uid && target.metadata.deletionTimestamp === undefined;
  if (isLive && snapshotTimeOf(target) !== '') return;
  if (!isLive || !isBegun(target)) throw new Error(`The snapshot ${keyOf(target)} is gone.`);
  const source = await client.get(claimRefOf({ ...metadata, name: cloneSourceOf(target) }));
  if (isRestoring(source)) throw new Error(`${keyOf(source)} is being restored or moved.`);
  await using stack = new AsyncDisposableStack();
  const pair = await openPair(site, { source, target }, stack);
  const time = timeOf(clock.wallNow());
  await pair.lastPass();
  await pair.sync();
  // A caller that has left may have let writers in.
  site.signal.throwIfAborted();
  await annotate(client, claimRefOf(metadata), { [snapshotTimeAnnotation]: time }, target);
}

/** The boot is part of it, because after a power cut a file can have new data and its old time. */
export async function readFingerprint(site: BackupContext, claim: ApiObject) {
  await using stack = new AsyncDisposableStack();
  const volume = await openVolume(site, claim, stack, randomUUID());
  const request = {
    operation: 'fingerprint',
    path: volume.directory,
    seconds: maxFingerprintSeconds,
  } as const;
  const { text } = await whileOpen([volume], site.signal, (ended) =>
    askHelper(request, site.config().containers.helper, ended),
  );
  return [site.nodeName(), readBootId(), claimSpecOf(claim).volumeName, text].join('/');
}

/**
 * Gives up one unfinished copy on a disk that is nearly full and has no trash left. Its release goes on. It
 * sends no requests while the disks have room.
 */
export async function giveUpCopy(
  { client, config, log }: Pick<BackupContext, 'client' | 'config' | 'log'>,
  isFull = isNearlyFull,
): Promise<void> {
  const { pods } = backupPaths(config());
  if (!existsSync(pods)) return;
  const full = mountedDisks(pods).flatMap(({ top }) => (isFull(top) && !trashBytes(pods, top) ? top : []));
  if (full.length === 0) return;
  const isOnFullDisk = (claim: ApiObject) =>
    ['claims', 'replicas'].some((folder) => {
      const data = findVolumeData(pods, `${folder}/${claimSpecOf(claim).volumeName}`);
      return data.kind === 'found' && full.includes(diskTopOf(pods, data.path));
    });
  const { items } = await client.list({ ...resources.persistentVolumeClaims, namespace: '' });
  const copy = items.filter(isBegun).find(isOnFullDisk);
  if (copy === undefined || copy.metadata.deletionTimestamp !== undefined) return;
  const { uid = '', resourceVersion = '' } = copy.metadata;
  // The version keeps a copy that was finished meanwhile.
  await client.remove(claimRefOf(copy.metadata), { uid, resourceVersion });
  log.warn(
    { claim: keyOf(copy) },
    'the unfinished snapshot of a release was deleted, because the disk is full',
  );
}
