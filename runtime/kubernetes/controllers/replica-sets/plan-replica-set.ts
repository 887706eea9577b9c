/**
 * Keeps the wanted number of pods of a ReplicaSet or ReplicationController, and writes its status.
 * (pkg/controller/replicaset) Pure.
 */

import { timeOf } from '../../../base/clock.ts';
import type { ApiObject, ObjectLike, PodObject } from '../../api/objects/object-bytes.ts';
import { isDeleted } from '../../api/objects/object-state.ts';
import type {
  ReplicaSet,
  ReplicaSetCondition,
  ReplicaSetStatus,
} from '../../api/schemas/generated/types/api-apps-v1.ts';
import { claimOwned, isControlledBy, matcherOf } from '../../client/machinery/ownership.ts';
import { availableInMilliseconds, hasEnded, isActive, isReady } from '../../client/machinery/pod-state.ts';
import { resources } from '../../client/object-ref.ts';
import { statusChange } from '../../client/writes.ts';
import { type PodAction, podOf, writeActions } from '../workloads/make-pods.ts';
import type { PodFailure } from '../workloads/open-workloads.ts';
import { maxPodsAtOnce, roomForPods } from '../workloads/pending-limit.ts';
import { waitReason } from '../writers/plan-turns.ts';
import { surplusPods } from './rank-pods.ts';

export interface ObservedReplicaSet {
  readonly set: ObjectLike<ReplicaSet>;
  /** The pods that the ReplicaSet owns or may adopt. */
  readonly pods: readonly PodObject[];
  /** The active pods of all ReplicaSets of the same Deployment. */
  readonly related: readonly ApiObject[];
  readonly failure: PodFailure | null;
  readonly nowMilliseconds: number;
}

/** Trivet's own: the pod's machine is about to restart, so its ReplicaSet starts the replacement now. */
export const replaceFirstAnnotation = 'trivet/replace-first';

export function isReplacedFirst(pod: PodObject): boolean {
  return Boolean(pod.metadata.annotations?.[replaceFirstAnnotation]);
}

export function planReplicaSet(observed: ObservedReplicaSet): readonly PodAction[] {
  const { set, pods, related, failure, nowMilliseconds } = observed;
  const { owned, writes } = claimOwned(set, resources.pods, pods.filter(isActive));

  const { replicas = 1 } = set.spec ?? {};
  const surge = replicas > 0 && owned.some(isReplacedFirst) ? 1 : 0;
  const missing = isDeleted(set) ? 0 : replicas + surge - owned.length;
  const status = {
    ...statusOf(set, owned, { failure: missing === 0 ? null : failure, nowMilliseconds }),
    ...(set.kind === 'ReplicaSet' && {
      terminatingReplicas: pods.filter((pod) => isTerminating(pod) && isControlledBy(pod, set)).length,
    }),
  };
  const of = set.kind === 'ReplicationController' ? resources.replicationControllers : resources.replicaSets;
  return [
    ...writeActions(set, [...writes, ...statusChange(of, set, status)]),
    ...(missing === 0 && failure !== null ? [{ kind: 'forget failure', owner: set } as const] : []),
    ...changeOf(set, missing > 0 ? Math.min(missing, roomForPods(set, owned)) : missing, () =>
      surplusPods({ pods: owned, related, nowMilliseconds, count: -missing }),
    ),
  ];
}

function isTerminating(pod: PodObject): boolean {
  return isDeleted(pod) && !hasEnded(pod);
}

function changeOf(
  owner: ObjectLike<ReplicaSet>,
  missing: number,
  surplus: () => readonly ApiObject[],
): readonly PodAction[] {
  if (missing === 0) return [];
  if (missing < 0) return [{ kind: 'delete pods', owner, pods: surplus().slice(0, maxPodsAtOnce) }];
  const { template = {} } = owner.spec ?? {};
  const pods = Array.from({ length: missing }, () => podOf(owner, template));
  return [{ kind: 'create pods', owner, pods }];
}

function statusOf(
  set: ObjectLike<ReplicaSet>,
  owned: readonly ApiObject[],
  { failure, nowMilliseconds }: Pick<ObservedReplicaSet, 'failure' | 'nowMilliseconds'>,
): ReplicaSetStatus {
  const { spec, status, metadata } = set;
  const { template, minReadySeconds = 0 } = spec ?? {};
  const hasAllLabels = matcherOf({ matchLabels: template?.metadata?.labels ?? {} });
  const conditions = conditionsOf(status?.conditions ?? [], failure, nowMilliseconds);
  return {
    replicas: owned.length,
    fullyLabeledReplicas: owned.filter(hasAllLabels).length,
    readyReplicas: owned.filter(isReady).length,
    availableReplicas: owned.filter(
      (pod) => availableInMilliseconds(pod, minReadySeconds, nowMilliseconds) === 0,
    ).length,
    observedGeneration: metadata?.generation,
    ...(conditions.length === 0 ? {} : { conditions }),
  };
}

/**
 * Returns the conditions for the status, with `ReplicaFailure` if pods could not be created or deleted. An
 * existing condition with the same reason is not updated, because its message names a pod and would change
 * with every attempt.
 */
function conditionsOf(
  before: readonly ReplicaSetCondition[],
  failure: PodFailure | null,
  nowMilliseconds: number,
): readonly ReplicaSetCondition[] {
  const others = before.filter(({ type }) => type !== 'ReplicaFailure');
  if (failure === null) return others;
  const known = before.find(({ type }) => type === 'ReplicaFailure');
  const isSameCause = failure.reason !== waitReason || known?.message === failure.message;
  if (known?.reason === failure.reason && isSameCause) return before;
  const condition = {
    type: 'ReplicaFailure',
    status: 'True',
    lastTransitionTime: timeOf(nowMilliseconds),
    ...failure,
  };
  return [...others, condition];
}
