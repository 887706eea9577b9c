/** Tells whether a workload still has to replace pods, by the rules of `kubectl rollout status`. Pure. */
import type {
  DaemonSet,
  Deployment,
  StatefulSet,
} from '../../kubernetes/api/schemas/generated/types/api-apps-v1.ts';

/** A rollout that waits for a person counts as `done`: one that is paused, partitioned or `OnDelete`. */
export type RolloutState = 'done' | 'running' | 'failed';

export function rolloutOfDeployment(set: Deployment): RolloutState {
  const { observedGeneration, replicas = 0, updatedReplicas = 0, conditions = [] } = set.status ?? {};
  if (set.spec?.paused || observedGeneration === undefined) return 'done';
  if (isUnseen(set)) return 'running';
  if (updatedReplicas >= Math.max(replicas, set.spec?.replicas ?? 1)) return 'done';
  return conditions.some((one) => one.type === 'Progressing' && one.status === 'False')
    ? 'failed'
    : 'running';
}

export function rolloutOfStatefulSet(set: StatefulSet): RolloutState {
  const { replicas = 1, updateStrategy } = set.spec ?? {};
  return stateOf(
    set,
    replicas - (updateStrategy?.rollingUpdate?.partition ?? 0),
    set.status?.updatedReplicas,
  );
}

export function rolloutOfDaemonSet(set: DaemonSet): RolloutState {
  return stateOf(set, set.status?.desiredNumberScheduled, set.status?.updatedNumberScheduled);
}

function stateOf(set: StatefulSet | DaemonSet, wanted = 0, updated = 0): RolloutState {
  if (set.spec?.updateStrategy?.type === 'OnDelete' || set.status?.observedGeneration === undefined)
    return 'done';
  return isUnseen(set) || updated < wanted ? 'running' : 'done';
}

/** Whether the status still describes the previous template. */
function isUnseen({ metadata, status }: Deployment | StatefulSet | DaemonSet): boolean {
  return (status?.observedGeneration ?? 0) < (metadata?.generation ?? 0);
}
