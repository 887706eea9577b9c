/**
 * Computes the status of a Deployment. Its conditions tell whether enough pods are available, and whether an
 * update progresses; `kubectl rollout status` reads them. (pkg/controller/deployment/progress.go, sync.go)
 * Pure.
 */

import { timeOf } from '../../../base/clock.ts';
import type {
  Deployment,
  DeploymentCondition,
  DeploymentStatus,
  ReplicaSet,
} from '../../api/schemas/generated/types/api-apps-v1.ts';
import type { Limits } from './plan-sizes.ts';

export interface StatusFacts {
  readonly deployment: Deployment;
  /** The name of the ReplicaSet with the current template, even if it does not exist yet. */
  readonly next: string | null;
  /** Whether the ReplicaSet named `next` does not exist yet. */
  readonly isCreating: boolean;
  readonly sets: readonly ReplicaSet[];
  /** The number of pods that the ReplicaSets should have. */
  readonly total: number;
  readonly limits: Limits;
  /** False if only the number of replicas changes. Progress is then not judged. */
  readonly isRollout: boolean;
  /** Why the ReplicaSet could not be created; null if there was no error. */
  readonly creationError: string | null;
  readonly nowMilliseconds: number;
}

export function deploymentStatus(facts: StatusFacts): DeploymentStatus {
  const { deployment, next, sets, total } = facts;
  const sum = (
    of: readonly ReplicaSet[],
    field: 'replicas' | 'readyReplicas' | 'availableReplicas' | 'terminatingReplicas',
  ): number => of.reduce((all, { status }) => all + (status?.[field] ?? 0), 0);
  const updated = sets.filter(({ metadata }) => metadata?.name === next);
  const available = sum(sets, 'availableReplicas');
  const status: DeploymentStatus = {
    observedGeneration: deployment.metadata?.generation,
    replicas: sum(sets, 'replicas'),
    updatedReplicas: sum(updated, 'replicas'),
    readyReplicas: sum(sets, 'readyReplicas'),
    availableReplicas: available,
    terminatingReplicas: sum(sets, 'terminatingReplicas'),
    unavailableReplicas: Math.max(0, total - available),
    ...(deployment.status?.collisionCount === undefined
      ? {}
      : { collisionCount: deployment.status.collisionCount }),
  };
  return { ...status, conditions: conditionsOf(facts, status) };
}

/** Whether all pods have the current template and are available. */
export function isComplete({ spec }: Deployment, status: DeploymentStatus): boolean {
  const wanted = spec?.replicas ?? 1;
  return [status.replicas, status.updatedReplicas, status.availableReplicas].every(
    (count) => (count ?? 0) === wanted,
  );
}

/**
 * Milliseconds until the update exceeds its deadline; null if it is complete, already late or has no
 * deadline.
 */
export function lateInMilliseconds(deployment: Deployment, nowMilliseconds: number): number | null {
  const progressing = conditionOf(deployment, 'Progressing');
  const deadline = deadlineSecondsOf(deployment);
  const isDecided = progressing?.status === 'True' || progressing?.reason === 'DeploymentResumed';
  if (deadline === null || !isDecided || progressing.reason === reasons.available) return null;
  return Math.max(0, Date.parse(progressing.lastUpdateTime ?? '') + deadline * 1000 - nowMilliseconds);
}

const reasons = {
  created: 'NewReplicaSetCreated',
  found: 'FoundNewReplicaSet',
  creationFailed: 'ReplicaSetCreateError',
  updated: 'ReplicaSetUpdated',
  available: 'NewReplicaSetAvailable',
  late: 'ProgressDeadlineExceeded',
  paused: 'DeploymentPaused',
  resumed: 'DeploymentResumed',
} as const;

/** The largest int32 stands for no deadline. */
const noDeadline = 2 ** 31 - 1;

function deadlineSecondsOf({ spec }: Deployment): number | null {
  const { progressDeadlineSeconds: seconds = noDeadline } = spec ?? {};
  return seconds === noDeadline ? null : seconds;
}

function conditionOf({ status }: Deployment, type: string): DeploymentCondition | undefined {
  return status?.conditions?.find((one) => one.type === type);
}

type ProgressVerdict = Pick<DeploymentCondition, 'status' | 'reason' | 'message'> & {
  /** Whether the update has made progress, so that its deadline starts again. */
  readonly isStep?: boolean;
};

function conditionsOf(facts: StatusFacts, status: DeploymentStatus): readonly DeploymentCondition[] {
  const { deployment, nowMilliseconds } = facts;
  const before = deployment.status?.conditions ?? [];
  const verdict = {
    Available: availability(facts, status),
    Progressing: progress(facts, status),
    ReplicaFailure: podFailure(facts),
  };
  const types = [...before.map(({ type }) => type), ...Object.keys(verdict)];
  return [...new Set(types)].flatMap((type) => {
    const known = before.find((one) => one.type === type);
    const judgement = verdict[type as keyof typeof verdict];
    if (judgement === undefined) return known === undefined ? [] : [known];
    return judgement === null ? [] : [merged(type, known, judgement, timeOf(nowMilliseconds))];
  });
}

function merged(
  type: string,
  known: DeploymentCondition | undefined,
  { isStep = false, ...judgement }: ProgressVerdict,
  now: string,
): DeploymentCondition {
  const isSame = known?.status === judgement.status;
  if (isSame && known.reason === judgement.reason && !isStep) return known;
  const lastTransitionTime = isSame ? known.lastTransitionTime : now;
  return { type, ...judgement, lastUpdateTime: now, lastTransitionTime };
}

function availability({ limits }: StatusFacts, { availableReplicas = 0 }: DeploymentStatus): ProgressVerdict {
  return availableReplicas >= limits.replicas - limits.maxUnavailable
    ? {
        status: 'True',
        reason: 'MinimumReplicasAvailable',
        message: 'Deployment has minimum availability.',
      }
    : {
        status: 'False',
        reason: 'MinimumReplicasUnavailable',
        message: 'Deployment does not have minimum availability.',
      };
}

/** Returns null if there is no deadline, and undefined if the condition stays as it is. */
function progress(facts: StatusFacts, status: DeploymentStatus): ProgressVerdict | null | undefined {
  const { deployment, next, isCreating, isRollout, creationError } = facts;
  const known = conditionOf(deployment, 'Progressing');
  if (deadlineSecondsOf(deployment) === null) return null;
  if (creationError !== null)
    return { status: 'False', reason: reasons.creationFailed, message: creationError };
  const isPaused = deployment.spec?.paused === true;
  if (isPaused && known?.reason !== reasons.late)
    return { status: 'Unknown', reason: reasons.paused, message: 'Deployment is paused' };
  if (!isPaused && known?.reason === reasons.paused)
    return { status: 'Unknown', reason: reasons.resumed, message: 'Deployment is resumed' };
  if (!isRollout) return undefined;
  if (isCreating)
    return { status: 'True', reason: reasons.created, message: `Created new replica set "${next}"` };
  if (known === undefined)
    return { status: 'True', reason: reasons.found, message: `Found new replica set "${next}"` };
  if (known.reason === reasons.available && status.replicas === status.updatedReplicas) return undefined;
  return rolloutProgress(facts, status);
}

function rolloutProgress(
  { deployment, next, nowMilliseconds }: StatusFacts,
  status: DeploymentStatus,
): ProgressVerdict | undefined {
  const subject = next === null ? `Deployment "${deployment.metadata?.name}"` : `ReplicaSet "${next}"`;
  if (isComplete(deployment, status))
    return { status: 'True', reason: reasons.available, message: `${subject} has successfully progressed.` };
  if (hasAdvanced(deployment.status ?? {}, status))
    return { status: 'True', reason: reasons.updated, message: `${subject} is progressing.`, isStep: true };
  if (lateInMilliseconds(deployment, nowMilliseconds) !== 0) return undefined;
  return { status: 'False', reason: reasons.late, message: `${subject} has timed out progressing.` };
}

/** Whether there are more new pods, fewer old pods, or more ready or available pods than before. */
function hasAdvanced(before: DeploymentStatus, now: DeploymentStatus): boolean {
  const old = ({ replicas = 0, updatedReplicas = 0 }: DeploymentStatus): number => replicas - updatedReplicas;
  return (
    (now.updatedReplicas ?? 0) > (before.updatedReplicas ?? 0) ||
    old(now) < old(before) ||
    (now.readyReplicas ?? 0) > (before.readyReplicas ?? 0) ||
    (now.availableReplicas ?? 0) > (before.availableReplicas ?? 0)
  );
}

/** Copies the condition of a ReplicaSet that could not create its pods. The newest ReplicaSet comes first. */
function podFailure({ sets, next }: StatusFacts): ProgressVerdict | null {
  const newestFirst = sets.toSorted(
    (a, b) => Number(b.metadata?.name === next) - Number(a.metadata?.name === next),
  );
  const found = newestFirst
    .flatMap(({ status }) => status?.conditions ?? [])
    .find(({ type }) => type === 'ReplicaFailure');
  return found === undefined ? null : { status: found.status, reason: found.reason, message: found.message };
}
