/**
 * Removes the directories of deleted local volumes from this node. A directory that has no PersistentVolume
 * at all is kept, because the cluster may have been restored from a backup that is older than the volume.
 */
import { readdir } from 'node:fs/promises';
import path from 'node:path';
import { type Clock, pause } from '../../../base/clock.ts';
import type { AskHelper } from '../../../base/helper.ts';
import type { Log } from '../../../base/logging/log.ts';
import { messageOf } from '../../../base/message-of.ts';
import type { ApiObject } from '../../api/objects/object-bytes.ts';
import { isSet, listAt } from '../../api/objects/read-path.ts';
import type { ApiClient } from '../../client/api-client.ts';
import { resources } from '../../client/object-ref.ts';
import { directoryFinalizer } from '../../controllers/volumes/local-class.ts';
import { claimsDirectory } from './claim-volumes.ts';

export interface ClaimRemoval {
  /** A client that may read and update all PersistentVolumes. */
  readonly volumes: ApiClient;
  readonly podsDirectory: string;
  readonly ask: AskHelper;
  readonly clock: Clock;
  readonly log: Log;
  readonly signal: AbortSignal;
}

const everyMilliseconds = 30_000;

export async function removeDeletedClaims(options: ClaimRemoval): Promise<void> {
  const { clock, log, signal } = options;
  while (!signal.aborted) {
    await removeOnce(options).catch((error: unknown) =>
      log.debug({ error: messageOf(error) }, 'the directories of deleted volumes could not be removed yet'),
    );
    await pause(clock, everyMilliseconds, signal);
  }
}

export async function removeOnce({
  volumes,
  podsDirectory,
  ask,
}: Pick<ClaimRemoval, 'volumes' | 'podsDirectory' | 'ask'>): Promise<void> {
  const directory = claimsDirectory(podsDirectory);
  for (const name of await readdir(directory).catch(() => [])) {
    const volume = await volumes.find({ ...resources.persistentVolumes, namespace: '', name });
    if (volume === null || !isSet(volume.metadata, 'deletionTimestamp')) continue;
    await ask({ operation: 'remove', path: path.join(directory, name) });
    await volumes.update(resources.persistentVolumes, withoutFinalizer(volume));
  }
}

function withoutFinalizer(volume: ApiObject): ApiObject {
  const finalizers = listAt(volume.metadata, 'finalizers').filter(
    (one) => one !== directoryFinalizer,
  ) as string[];
  return { ...volume, metadata: { ...volume.metadata, finalizers } };
}
