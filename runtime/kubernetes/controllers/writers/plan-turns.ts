/** Decides whose turn it is to write to a claim, when a controller wants a new pod. Pure. */
import type { ApiObject, ObjectLike, PodObject } from '../../api/objects/object-bytes.ts';
import { isDeleted } from '../../api/objects/object-state.ts';
import type { Deployment, ReplicaSet } from '../../api/schemas/generated/types/api-apps-v1.ts';
import type { Job } from '../../api/schemas/generated/types/api-batch-v1.ts';
import { isFinished } from '../../apiserver/kinds/batch/job-conditions.ts';
import { controllerOf, isControlledBy } from '../../client/machinery/ownership.ts';
import { hasEnded } from '../../client/machinery/pod-state.ts';
import { hashLabel } from '../deployments/revisions.ts';
import { isSameTemplate } from '../workloads/pod-template.ts';
import { titleOf, writtenClaims } from './claim-use.ts';
import { contestedClaim, exclusiveClaims, isSingleWriter, type Neighbourhood } from './one-writer.ts';

/** The reason of events and conditions. */
export const waitReason = 'WaitsForClaim';

/** The objects of one namespace. */
export interface Turns extends Neighbourhood {
  readonly pods: readonly PodObject[];
  readonly jobs: readonly ObjectLike<Job>[];
  /** Returns the Deployment, StatefulSet or similar workload that would replace the pod, or null. */
  readonly workloadOf: (pod: ApiObject) => ApiObject | null;
  readonly isNodeReady: (name: string) => boolean;
}

export interface Obstacle {
  readonly pod: ApiObject;
  readonly workload: ApiObject;
  readonly claim: string;
}

/** Returns the pods that must end before a pod of the task starts. */
export function findObstacles(task: ApiObject, turns: Turns): readonly Obstacle[] {
  // The node removes a deleted pod after its files. Without them, no local copy can start it again.
  const isLeaving = (pod: ApiObject) => Number(pod.metadata.deletionGracePeriodSeconds ?? 0) > 0;
  return turns.pods
    .filter((pod) => !hasEnded(pod) || isLeaving(pod))
    .flatMap((pod) => {
      const workload = turns.workloadOf(pod);
      const claim = workload === null ? undefined : contestedClaim(task, workload, turns, pod);
      return workload === null || claim === undefined ? [] : { pod, workload, claim };
    });
}

/** Returns why the workload must not get this pod now; null if no task and no predecessor has its claims. */
export function explainWait(workload: ApiObject, pod: ApiObject, turns: Turns): string | null {
  const living = livingIn(turns);
  const jobs = turns.jobs.filter((job) => wantsPods(job) || living.some((one) => isControlledBy(one, job)));
  for (const task of [...jobs, ...living]) {
    const claim = contestedClaim(task, workload, turns, pod);
    if (claim !== undefined) return describeWait(task, claim);
  }
  const written = exclusiveClaims(pod, turns.findClaim);
  const isSingle = isSingleWriter(workload, turns.findClaim);
  for (const other of living) {
    const claim = writtenClaims(other).find((key) => written.includes(key));
    if (claim === undefined) continue;
    const { kind, uid } = controllerOf(other) ?? {};
    const isOfDeletedJob = kind === 'Job' && !turns.jobs.some(({ metadata }) => metadata.uid === uid);
    const isPredecessor =
      isSingle && isDeleted(other) && turns.workloadOf(other)?.metadata.uid === workload.metadata.uid;
    // A pod on a lost node may never end. The volume itself must keep it out, as for any failover.
    if ((isOfDeletedJob || isPredecessor) && turns.isNodeReady(other.spec?.nodeName ?? ''))
      return describeWait(other, claim);
  }
  return null;
}

export function describeWait(writer: unknown, claim: string): string {
  return `It waits until ${titleOf(writer)} has stopped writing to the PVC ${claim}.`;
}

/**
 * Whether the workload has a newer template than the one from which `owner` makes pods. The controllers need
 * a moment to follow a change, and would otherwise start the old program on migrated data.
 */
export function isOutdated(owner: ObjectLike<ReplicaSet>, workload: ObjectLike<Deployment>): boolean {
  if (workload.kind !== 'Deployment') return owner.metadata.generation !== workload.metadata.generation;
  const [own, newest] = [owner.spec?.template ?? {}, workload.spec?.template ?? {}];
  return !workload.spec?.paused && !isSameTemplate(own, newest, hashLabel);
}

/** Such a Job also keeps its claims between two attempts. */
export function wantsPods(job: Pick<Job, 'metadata' | 'spec' | 'status'>): boolean {
  const { suspend, parallelism } = job.spec ?? {};
  return !isFinished(job.status ?? {}) && !suspend && parallelism !== 0 && !isDeleted(job);
}

function livingIn({ pods }: Turns): readonly PodObject[] {
  return pods.filter((pod) => !hasEnded(pod));
}
