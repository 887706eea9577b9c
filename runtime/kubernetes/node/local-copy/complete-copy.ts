/**
 * Adds the records that the node would not read otherwise: the strategies of its pods' Deployments, and the
 * RuntimeClasses of pods that already run.
 */

import { messageOf } from '../../../base/message-of.ts';
import type { ApiClient } from '../../client/api-client.ts';
import type { Informer } from '../../client/machinery/informer.ts';
import { controllerOf } from '../../client/machinery/ownership.ts';
import { openWorkQueue } from '../../client/machinery/work-queue.ts';
import { resources } from '../../client/object-ref.ts';
import { isSingleWriter } from '../../controllers/writers/one-writer.ts';
import type { NodeContext } from '../context.ts';
import type { LocalCopy } from './local-copy.ts';
import { runtimeClassKey, strategyKey } from './records.ts';

export interface CompleteCopyOptions extends Pick<NodeContext, 'clock' | 'log' | 'signal'> {
  readonly copy: LocalCopy;
  readonly pods: Informer;
  /** A client that may read ReplicaSets and Deployments. */
  readonly api: ApiClient;
}

/** A Deployment's strategy can change without a change of its pods, so it is read again at this interval. */
const everyMilliseconds = 60_000;

export function completeCopy({ copy, pods, api, clock, log, signal }: CompleteCopyOptions): void {
  const followed = new Set<string>();
  const keysOf = (pod: object) => [strategyKey(pod), runtimeClassKey(pod)].filter((key) => key !== null);
  const queue = openWorkQueue({
    clock,
    workers: 2,
    maxRetryMilliseconds: everyMilliseconds,
    signal,
    work: async (key) => {
      if (!pods.lister.all().some((pod) => keysOf(pod).includes(key))) return void followed.delete(key);
      const [resource, namespace = '', name = ''] = key.split('/');
      if (resource === 'strategies') copy.put(key, await readStrategy({ api, copy }, namespace, name));
      else await copy.recording(api).find({ ...resources.runtimeClasses, namespace, name });
      queue.addAfter(key, everyMilliseconds);
    },
    onFailure: (key, error) =>
      log.debug({ key, error: messageOf(error) }, 'the local copy waits for the API'),
  });
  pods.listen(({ old, next }) => {
    for (const key of keysOf(next ?? {})) {
      if (!followed.has(key) || (old === null && !copy.records.has(key))) queue.add(key);
      followed.add(key);
    }
  });
}

/** Returns '' if another kind of controller owns the ReplicaSet. */
async function readStrategy(
  { api, copy }: Pick<CompleteCopyOptions, 'api' | 'copy'>,
  namespace: string,
  name: string,
): Promise<string> {
  const set = await api.find({ ...resources.replicaSets, namespace, name });
  if (set === null) return '';
  const owner = controllerOf(set);
  // Like a rolling update, a ReplicaSet alone starts a replacement before the old pod has ended.
  if (owner === null) return 'RollingUpdate';
  if (owner.kind !== 'Deployment') return '';
  const deployment = await api.find({ ...resources.deployments, namespace, name: owner.name });
  const findClaim = (key: string) => copy.records.get(`persistentvolumeclaims/${key}`);
  return isSingleWriter(deployment, findClaim) ? 'Recreate' : (deployment?.spec?.strategy?.type ?? '');
}
