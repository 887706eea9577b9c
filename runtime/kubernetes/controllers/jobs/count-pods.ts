/**
 * Counts the ended pods of a job exactly once, even if the controller crashes halfway. There are three steps:
 * write the pod's UID into the status, remove the pod's finalizer, and replace the UID by an increment of the
 * counter. So the pod can disappear only after the status has recorded it.
 * (pkg/controller/job/job_controller.go, trackJobStatusAndRemoveFinalizers) Pure.
 */
import type { ApiObject } from '../../api/objects/object-bytes.ts';
import { isDeleted } from '../../api/objects/object-state.ts';
import type { JobSpec, JobStatus } from '../../api/schemas/generated/types/api-batch-v1.ts';
import { hasEnded } from '../../client/machinery/pod-state.ts';
import { decideFailure } from './failure-rules.ts';
import { IndexSet } from './index-set.ts';
import { failuresBefore, hasFailed, hasSucceeded, indexOf, isTracked } from './job-pod.ts';

export interface PodCounts {
  /** The fields of the status that count ended pods. */
  readonly status: Pick<
    JobStatus,
    'succeeded' | 'failed' | 'uncountedTerminatedPods' | 'completedIndexes' | 'failedIndexes'
  >;
  /** Ended pods whose finalizer must be removed after the status is written. */
  readonly counted: readonly ApiObject[];
  /** All ended pods, including those that the counters do not include yet. */
  readonly succeeded: number;
  readonly failed: number;
  readonly completedIndexes: IndexSet;
  readonly failedIndexes: IndexSet;
  /** Whether the counters include every ended pod. */
  readonly isSettled: boolean;
}

/** The maximum number of UIDs in the status, to keep it small. Further UIDs are written in later steps. */
const maxUncounted = 500;

export function countPods(spec: Partial<JobSpec>, before: JobStatus, pods: readonly ApiObject[]): PodCounts {
  const isIndexed = spec.completionMode === 'Indexed';
  const tracked = new Map(pods.filter(isTracked).map((pod) => [pod.metadata.uid ?? '', pod]));
  const waiting = (name: 'succeeded' | 'failed'): string[] =>
    (before.uncountedTerminatedPods?.[name] ?? []).filter((uid) => tracked.has(uid));
  const settled = (name: 'succeeded' | 'failed'): number =>
    (before.uncountedTerminatedPods?.[name] ?? []).filter((uid) => !tracked.has(uid)).length;
  const uncounted = { succeeded: waiting('succeeded'), failed: waiting('failed') };
  const isDropped =
    spec.suspend === true ||
    (before.conditions ?? []).some(({ type, status }) => type === 'SuccessCriteriaMet' && status === 'True');
  const counted = [...uncounted.succeeded, ...uncounted.failed].flatMap((uid) => tracked.get(uid) ?? []);
  const newlyCompleted: number[] = [];
  const newlyFailed: number[] = [];
  for (const pod of tracked.values()) {
    const uid = pod.metadata.uid ?? '';
    if (uncounted.succeeded.includes(uid) || uncounted.failed.includes(uid)) continue;
    if (counted.length >= maxUncounted) break;
    const index = isIndexed ? indexOf(pod) : null;
    if (hasSucceeded(pod)) {
      // For an indexed job, the status lists the completed indexes, so adding an index twice does no harm.
      if (index !== null && index < (spec.completions ?? 0)) newlyCompleted.push(index);
      if (!isIndexed) uncounted.succeeded.push(uid);
    } else if (isDropped && !hasEnded(pod) && isDeleted(pod)) {
      // The job itself has deleted the pod, so this does not count as a failure.
    } else if (hasFailed(pod, spec)) {
      const { action } = decideFailure(pod, spec);
      if (action !== 'Ignore') uncounted.failed.push(uid);
      const limit = spec.backoffLimitPerIndex ?? null;
      const isOver =
        action === 'FailIndex' || (limit !== null && action === 'Count' && failuresBefore(pod) >= limit);
      if (index !== null && limit !== null && isOver) newlyFailed.push(index);
    } else continue;
    counted.push(pod);
  }
  const completed = IndexSet.read(before.completedIndexes).with(newlyCompleted);
  const failed = IndexSet.read(before.failedIndexes).with(newlyFailed).without(completed);
  const sums = {
    succeeded: isIndexed ? completed.size : (before.succeeded ?? 0) + settled('succeeded'),
    failed: (before.failed ?? 0) + settled('failed'),
  };
  const hasLimit = (spec.backoffLimitPerIndex ?? null) !== null;
  return {
    status: {
      ...sums,
      uncountedTerminatedPods: Object.fromEntries(
        Object.entries(uncounted).filter(([, uids]) => uids.length > 0),
      ),
      ...(isIndexed && completed.size > 0 ? { completedIndexes: String(completed) } : {}),
      ...(isIndexed && hasLimit ? { failedIndexes: String(failed) } : {}),
    },
    counted,
    succeeded: sums.succeeded + (isIndexed ? 0 : uncounted.succeeded.length),
    failed: sums.failed + uncounted.failed.length,
    completedIndexes: completed,
    failedIndexes: failed,
    isSettled: counted.length === 0 && uncounted.succeeded.length + uncounted.failed.length === 0,
  };
}
