/**
 * Has external provisioners make a pod's volumes before the pod is bound. A provisioner can refuse the node,
 * and a bound pod could not move. (pkg/scheduler/framework/plugins/volumebinding: PreBind)
 */
import { type Clock, pause } from '../../base/clock.ts';
import type { ApiObject } from '../api/objects/object-bytes.ts';
import type { ApiClient } from '../client/api-client.ts';
import type { Informer } from '../client/machinery/informer.ts';
import { resources } from '../client/object-ref.ts';
import {
  isExternal,
  selectedNodeAnnotation,
  selectedNodeOf,
} from '../controllers/volumes/external-volumes.ts';
import { reaches, waitsForPod } from '../controllers/volumes/find-volume.ts';
import { withAnnotations } from '../controllers/volumes/local-state.ts';
import type { PodFacts } from './cluster/pod-facts.ts';
import type { Snapshot } from './cluster/snapshot.ts';

export interface ProvisionOptions {
  readonly client: ApiClient;
  readonly clock: Clock;
  readonly signal: AbortSignal;
  readonly cluster: Snapshot;
  readonly claims: Pick<Informer, 'hasReached'>;
  /** False once the pod is deleted. */
  readonly isWanted: () => boolean;
}

const checkMilliseconds = 250;
/** After this time, the pod gives up its room on the node, and is scheduled again. */
const maxMilliseconds = 600_000;

export function claimsToProvision({ namespace, claims }: PodFacts, cluster: Snapshot): readonly ApiObject[] {
  return [...new Set(claims)]
    .flatMap((name) => cluster.claim(namespace, name) ?? [])
    .filter((claim) => !claim.spec?.volumeName && waitsForPod(cluster.classOf(claim)))
    .filter((claim) => isExternal(cluster.classOf(claim)?.provisioner ?? ''));
}

/** Resolves when all claims have volumes that the node reaches. Otherwise rejects with the reason. */
export async function provisionOn(
  node: string,
  unbound: readonly ApiObject[],
  options: ProvisionOptions,
): Promise<void> {
  const { client, clock, signal, cluster, claims, isWanted } = options;
  const selected = await Promise.all(
    unbound.map((claim) =>
      selectedNodeOf(claim) === node
        ? claim
        : client.update<unknown>(
            resources.persistentVolumeClaims,
            withAnnotations(claim, { [selectedNodeAnnotation]: node }),
          ),
    ),
  );
  const deadline = clock.now() + maxMilliseconds;
  for (;;) {
    const [waiting] = selected.filter(
      (claim) =>
        !claims.hasReached(claim.metadata.resourceVersion ?? '') || !isProvided(claim, node, cluster),
    );
    if (signal.aborted || !isWanted()) throw new Error('the pod no longer waits');
    if (waiting === undefined) return;
    if (clock.now() > deadline)
      throw new Error(`PVC "${waiting.metadata.name}" still has no volume: see its events`);
    await pause(clock, checkMilliseconds, signal);
  }
}

/** Throws if waiting is useless. */
function isProvided({ metadata }: ApiObject, nodeName: string, cluster: Snapshot): boolean {
  const { namespace = '', name = '', uid } = metadata;
  const [claim, node] = [cluster.claim(namespace, name), cluster.node(nodeName)];
  if (node === null) throw new Error(`node "${nodeName}" was deleted`);
  if (claim?.metadata.uid !== uid) throw new Error(`PVC "${name}" was deleted`);
  const volume = cluster.volume(claim?.spec?.volumeName ?? '');
  if (volume === null && selectedNodeOf(claim) !== nodeName)
    throw new Error(`provisioning failed for PVC "${name}"`);
  if (volume !== null && !reaches(node.facts, volume))
    throw new Error(`pv "${volume.metadata.name}" node affinity doesn't match node "${nodeName}"`);
  return volume !== null;
}
