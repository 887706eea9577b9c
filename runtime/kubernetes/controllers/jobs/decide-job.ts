/** Decides whether a job has failed or succeeded, and why. (pkg/controller/job/job_controller.go) Pure. */
import type { PodObject } from '../../api/objects/object-bytes.ts';
import type { JobSpec, JobStatus } from '../../api/schemas/generated/types/api-batch-v1.ts';
import type { PodCounts } from './count-pods.ts';
import { decideFailure } from './failure-rules.ts';
import { IndexSet } from './index-set.ts';
import { hasFailed, isTracked, restartsOf } from './job-pod.ts';

export interface JobVerdict {
  readonly type: 'FailureTarget' | 'SuccessCriteriaMet';
  readonly reason: string;
  readonly message: string;
}

export interface JobDecision {
  readonly spec: Partial<JobSpec>;
  readonly status: JobStatus;
  readonly counts: PodCounts;
  readonly pods: readonly PodObject[];
  /** The pods that have not ended, and are not being deleted. */
  readonly active: readonly PodObject[];
  readonly nowMilliseconds: number;
}

/** Returns whether the job has failed or succeeded, with the reason. Null while the job goes on. */
export function decideJob(job: JobDecision): JobVerdict | null {
  const { status } = job;
  const known = (status.conditions ?? []).find(
    ({ type, status: value }) =>
      (type === 'FailureTarget' || type === 'SuccessCriteriaMet') && value === 'True',
  );
  if (known !== undefined)
    return {
      type: known.type as JobVerdict['type'],
      reason: known.reason ?? '',
      message: known.message ?? '',
    };
  return findFailure(job) ?? findSuccess(job);
}

function failed(reason: string, message: string): JobVerdict {
  return { type: 'FailureTarget', reason, message };
}

function met(reason: string, message: string): JobVerdict {
  return { type: 'SuccessCriteriaMet', reason, message };
}

function findFailure(job: JobDecision): JobVerdict | null {
  const { spec, status, counts, pods, active, nowMilliseconds } = job;
  for (const pod of pods.filter((one) => isTracked(one) && hasFailed(one, spec))) {
    const { action, message } = decideFailure(pod, spec);
    if (action === 'FailJob') return failed('PodFailurePolicy', message);
  }
  const limit = spec.backoffLimit ?? 6;
  if (counts.failed > limit || hasTooManyRestarts(spec, active, limit))
    return failed('BackoffLimitExceeded', 'Job has reached the specified backoff limit');
  const startedMilliseconds = Date.parse(status.startTime ?? '');
  const seconds = spec.activeDeadlineSeconds ?? null;
  if (
    seconds !== null &&
    spec.suspend !== true &&
    nowMilliseconds - startedMilliseconds >= Number(seconds) * 1000
  )
    return failed('DeadlineExceeded', 'Job was active longer than specified deadline');
  const [lost, done] = [counts.failedIndexes.size, counts.completedIndexes.size];
  if (lost > (spec.maxFailedIndexes ?? Number.POSITIVE_INFINITY))
    return failed(
      'MaxFailedIndexesExceeded',
      'Job has exceeded the specified maximal number of failed indexes',
    );
  return lost > 0 && lost + done >= (spec.completions ?? 0)
    ? failed('FailedIndexes', 'Job has failed indexes')
    : null;
}

/**
 * Whether the pods have restarted too often. This applies only to pods with `restartPolicy: OnFailure`, which
 * do not end when they fail.
 */
function hasTooManyRestarts(spec: Partial<JobSpec>, active: readonly PodObject[], limit: number): boolean {
  if (spec.template?.spec?.restartPolicy !== 'OnFailure') return false;
  const running = active.filter((pod) => ['Running', 'Pending'].includes(pod.status?.phase ?? ''));
  const restarts = running.reduce((sum, pod) => sum + restartsOf(pod), 0);
  return limit === 0 ? restarts > 0 : restarts >= limit;
}

function findSuccess({ spec, counts, active }: JobDecision): JobVerdict | null {
  for (const [index, { succeededIndexes, succeededCount }] of (spec.successPolicy?.rules ?? []).entries()) {
    const wanted = IndexSet.read(succeededIndexes);
    const done =
      wanted.size === 0
        ? counts.completedIndexes.size
        : wanted.size - wanted.without(counts.completedIndexes).size;
    if (done > 0 && done >= (succeededCount ?? wanted.size))
      return met('SuccessPolicy', `Matched rules at index ${index}`);
  }
  const completions = spec.completions ?? null;
  // Without `completions`, the job is complete when one pod has succeeded and all pods have ended.
  const isDone =
    completions === null ? counts.succeeded > 0 && active.length === 0 : counts.succeeded >= completions;
  return isDone && (completions === null || active.length === 0)
    ? met('CompletionsReached', 'Reached expected number of succeeded pods')
    : null;
}
