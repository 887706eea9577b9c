/** Finds the directory of a claim on this node, whatever its class. */

import { askHelper } from '../../../base/helper.ts';
import type { ApiObject } from '../../../kubernetes/api/objects/object-bytes.ts';
import { stringAt } from '../../../kubernetes/api/objects/read-path.ts';
import type { PersistentVolume } from '../../../kubernetes/api/schemas/generated/types/api-core-v1.ts';
import { resources } from '../../../kubernetes/client/object-ref.ts';
import { recordOf } from '../../../kubernetes/controllers/volumes/replicated-class.ts';
import type { RunningNode } from '../../../kubernetes/node/start-node.ts';
import { provideLocalDirectory } from '../../../kubernetes/node/volumes/local-directory.ts';
import { VolumeNotReady } from '../../../kubernetes/node/volumes/volume-driver.ts';
import { backupPaths } from '../paths.ts';
import type { OpenVolume } from '../restic/volume-container.ts';
import type { BackupContext } from '../site.ts';
import { isVolumeOf } from './plan-volumes.ts';

const maxAttempts = 4;

export function requireNode({ runningNode, nodeName }: BackupContext): RunningNode {
  const node = runningNode();
  if (node?.problem() === '') return node;
  throw new Error(`${nodeName()} runs no containers now: see "trivet status".`);
}

/** The volume stays open until `stack` is disposed. */
export async function openVolume(
  site: BackupContext,
  claim: ApiObject,
  stack: AsyncDisposableStack,
  holder = 'backup',
): Promise<OpenVolume> {
  const name = stringAt(claim, 'spec', 'volumeName');
  const volume = await site.client.get({ ...resources.persistentVolumes, namespace: '', name });
  // The claim may have been created anew since the job was planned.
  if (!isVolumeOf(claim, volume))
    throw new Error(`${claim.metadata.name} is not bound to its volume: try again.`);
  if (recordOf(volume) === null) return { directory: await openLocal(site, volume), failure: () => null };
  const { volumeDrivers } = requireNode(site);
  stack.defer(() => volumeDrivers.close(name, holder));
  const failure = () =>
    volumeDrivers.hasStayedOpen(name, holder)
      ? null
      : new Error(`The volume of ${claim.metadata.name} stopped during the copy: see "trivet volumes".`);
  for (let attempt = 1; ; attempt += 1) {
    try {
      return { directory: await volumeDrivers.open(volume, holder), failure };
    } catch (error) {
      if (!(error instanceof VolumeNotReady) || attempt === maxAttempts) throw error;
    }
  }
}

function openLocal({ config, client, log }: BackupContext, volume: PersistentVolume): Promise<string> {
  return provideLocalDirectory(
    {
      podsDirectory: backupPaths(config()).pods,
      api: client,
      ask: (request) => askHelper(request, config().containers.helper),
      warn: (text) => log.warn({ volume: volume.metadata?.name }, text),
    },
    volume,
  );
}
