/** Finds the directory of a claim on this node, whatever its class. */

import { askHelper } from '../../../base/helper.ts';
import { setInterval } from '../../../base/host/time.ts';
import type { ClaimObject } from '../../../kubernetes/api/objects/object-bytes.ts';
import type { PersistentVolume } from '../../../kubernetes/api/schemas/generated/types/api-core-v1.ts';
import { resources } from '../../../kubernetes/client/object-ref.ts';
import { isVolumeOf } from '../../../kubernetes/controllers/volumes/find-volume.ts';
import { recordOf } from '../../../kubernetes/controllers/volumes/replicated-class.ts';
import type { RunningNode } from '../../../kubernetes/node/start-node.ts';
import { provideLocalDirectory } from '../../../kubernetes/node/volumes/local-directory.ts';
import { VolumeNotReady } from '../../../kubernetes/node/volumes/volume-driver.ts';
import { backupPaths } from '../paths.ts';
import type { BackupContext } from '../site.ts';

const maxAttempts = 4;
/** A fast disk takes about 100 MB in this time, which a node's spare room covers. */
const pollMilliseconds = 200;

export interface OpenVolume {
  readonly directory: string;
  /** Why reads and writes may have reported a false success; null if they have not. */
  readonly failure: () => Error | null;
}

export function requireNode({ runningNode, nodeName }: BackupContext): RunningNode {
  const node = runningNode();
  if (node?.problem() === '') return node;
  throw new Error(`${nodeName()} runs no containers now: see "trivet status".`);
}

/** The volume stays open until `stack` is disposed. */
export async function openVolume(
  site: BackupContext,
  claim: ClaimObject,
  stack: AsyncDisposableStack,
  holder = 'backup',
): Promise<OpenVolume> {
  const name = claim.spec?.volumeName ?? '';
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

/** Ends `work` when a volume stops, because the work keeps that volume from its recovery. */
export async function whileOpen<Result>(
  volumes: readonly OpenVolume[],
  caller: AbortSignal,
  work: (signal: AbortSignal) => Promise<Result>,
): Promise<Result> {
  const stopped = new AbortController();
  const signal = AbortSignal.any([caller, stopped.signal]);
  const look = (): void => {
    for (const error of volumes.flatMap(({ failure }) => failure() ?? [])) stopped.abort(error);
  };
  using _looking = setInterval(look, pollMilliseconds);
  signal.throwIfAborted();
  return await work(signal).finally(() => {
    look();
    signal.throwIfAborted();
  });
}
