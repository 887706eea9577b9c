/** Observes the pods for `drain.ts`, and carries out its plan. */

import type {
  ApiObject,
  NodeObject,
  ObjectLike,
  PodObject,
} from '../../kubernetes/api/objects/object-bytes.ts';
import type { Deployment } from '../../kubernetes/api/schemas/generated/types/api-apps-v1.ts';
import type { ApiClient } from '../../kubernetes/client/api-client.ts';
import type { ControllerContext } from '../../kubernetes/client/controller-context.ts';
import { controllerOf } from '../../kubernetes/client/machinery/ownership.ts';
import { isActive } from '../../kubernetes/client/machinery/pod-state.ts';
import { refIn, resources } from '../../kubernetes/client/object-ref.ts';
import {
  isReplacedFirst,
  replaceFirstAnnotation,
} from '../../kubernetes/controllers/replica-sets/plan-replica-set.ts';
import { canMove } from '../../kubernetes/controllers/taints/can-move.ts';
import { localProvisioner, provisionerAnnotation } from '../../kubernetes/controllers/volumes/local-class.ts';
import { annotate } from '../annotate.ts';
import {
  cordonAnnotation,
  isDraining,
  isLeaving,
  leavingAnnotation,
  uncordoned,
} from '../nodes/rollout-marks.ts';
import { idOf, ownerOf } from '../problems/application-problems.ts';
import { type DrainPlan, planDrain } from './drain.ts';
import { evict, evictTogether } from './evict.ts';
import type { RolloutObservation } from './observation.ts';
import { sharingGroups } from './shared-volumes.ts';
import type { Drain } from './turn.ts';

type Informers = ControllerContext['informers'];

export async function observeDrain(
  informers: Informers,
  { node, moved, before }: Drain,
  { rules, phaseMilliseconds }: Pick<RolloutObservation, 'rules' | 'phaseMilliseconds'>,
): Promise<DrainPlan> {
  const pods = informers.of(resources.pods);
  const nodes = informers.of(resources.nodes);
  const claims = informers.of(resources.persistentVolumeClaims);
  const volumes = informers.of(resources.persistentVolumes);
  const sets = informers.of(resources.replicaSets);
  const deployments = informers.of(resources.deployments);
  await Promise.all([pods, nodes, claims, volumes, sets, deployments].map(({ synced }) => synced));
  const volumeOf = (namespace: string, claim: string) =>
    volumes.lister.byKey(claims.lister.get(namespace, claim)?.spec?.volumeName ?? '');
  const parentOf = (
    child: ApiObject | null,
    { lister }: typeof sets | typeof deployments,
  ): ApiObject | null => {
    const owner = child && controllerOf(child);
    const found = lister.get(child?.metadata.namespace ?? '', owner?.name ?? '');
    return found?.metadata.uid === owner?.uid ? found : null;
  };
  const hasLocalData = (pod: PodObject): boolean =>
    claimsOf(pod)
      .map((claim) => volumeOf(pod.metadata.namespace ?? '', claim))
      .some((volume) => volume?.metadata.annotations?.[provisionerAnnotation] === localProvisioner);
  const placement = {
    nodes: nodes.lister.all(),
    volumeOf,
    ownerOf: (pod: PodObject) => parentOf(pod, sets),
  };
  return planDrain({
    node,
    moved,
    pods: pods.lister.all(),
    groups: sharingGroups(
      pods.lister.all().filter((pod) => pod.spec?.nodeName === node && isActive(pod)),
      volumeOf,
    ),
    // Strict rules also ask the disruption budgets of pods that no other machine can take.
    canMove: (pod) => !hasLocalData(pod) && (rules.isStrict || canMove(pod, placement)),
    canSurge: (pod) => claimsOf(pod).length === 0 && allowsSurge(parentOf(parentOf(pod, sets), deployments)),
    isAwaited: (pod) =>
      phaseMilliseconds < rules.drainMilliseconds &&
      (before === 'unknown' || before.baseline[idOf(ownerOf(pod))] === undefined),
  });
}

function claimsOf(pod: PodObject): readonly string[] {
  return (pod.spec?.volumes ?? []).flatMap((one) => one.persistentVolumeClaim?.claimName || []);
}

/** A Deployment whose own updates run two pods at once can also do so for a restart. */
function allowsSurge(deployment: ObjectLike<Deployment> | null): boolean {
  const { maxSurge = 0 } = deployment?.spec?.strategy?.rollingUpdate ?? {};
  return Number.parseInt(String(maxSurge), 10) > 0;
}

/** Returns why a pod was not evicted; null if no eviction was refused. */
export async function movePods(client: ApiClient, plan: DrainPlan): Promise<string | null> {
  for (const pod of plan.surge)
    if (!isReplacedFirst(pod))
      await annotate(client, refIn(resources.pods, pod.metadata), { [replaceFirstAnnotation]: 'true' });
  let refusal: string | null = null;
  for (const pod of plan.evict) refusal = (await evict(client, pod)) ?? refusal;
  for (const group of plan.together) refusal = (await evictTogether(client, group)) ?? refusal;
  return refusal;
}

/** Takes back the additional pods of a drain that has ended early. */
export async function endSurges(client: ApiClient, pods: readonly PodObject[]): Promise<void> {
  for (const pod of pods)
    if (isReplacedFirst(pod) && isActive(pod))
      await annotate(client, refIn(resources.pods, pod.metadata), { [replaceFirstAnnotation]: null });
}

/** A node that an operator has cordoned is left alone. */
export async function cordon(client: ApiClient, node: NodeObject | null, departure: Drain): Promise<void> {
  if (node === null) return;
  const { version, isLeaving: mustLeave } = departure;
  if (node.spec?.unschedulable && (!isDraining(node) || isLeaving(node) === mustLeave)) return;
  const annotations = { [cordonAnnotation]: version, [leavingAnnotation]: mustLeave ? version : null };
  const body = { metadata: { annotations }, spec: { unschedulable: true } };
  await client.patch(refIn(resources.nodes, node.metadata), { kind: 'merge', body });
}

export async function uncordon(client: ApiClient, name: string): Promise<void> {
  const ref = refIn(resources.nodes, { name });
  if (isDraining(await client.find(ref))) await client.patch(ref, { kind: 'merge', body: uncordoned });
}
