/**
 * Chooses which pods of a job to create and delete. (pkg/controller/job: manageJob, backoff_utils.go) Pure.
 */

import { backoff } from '../../../base/backoff.ts';
import type { ApiObject } from '../../api/objects/object-bytes.ts';
import { isDeleted } from '../../api/objects/object-state.ts';
import type { JobSpec } from '../../api/schemas/generated/types/api-batch-v1.ts';
import { hasEnded } from '../../client/machinery/pod-state.ts';
import { surplusPods } from '../replica-sets/rank-pods.ts';
import { roomForPods } from '../workloads/pending-limit.ts';
import type { JobDecision } from './decide-job.ts';
import { endedAtMilliseconds, failuresBefore, hasFailed, hasSucceeded, indexOf, jobPod } from './job-pod.ts';

export interface ChoiceFacts extends JobDecision {
  readonly job: ApiObject;
  /** Whether the job has failed or succeeded, and only waits for its last pods. */
  readonly isEnding: boolean;
}

export interface PodChoice {
  readonly create: readonly ApiObject[];
  readonly remove: readonly ApiObject[];
  /** Milliseconds until a failed pod may be replaced; null if no replacement is waiting. */
  readonly waitMilliseconds: number | null;
}

const firstDelayMilliseconds = 10_000;
const maxDelayMilliseconds = 600_000;

export function choosePods(facts: ChoiceFacts): PodChoice {
  const { job, spec, counts, pods, active, isEnding, nowMilliseconds } = facts;
  if (isEnding || spec.suspend === true) return { create: [], remove: active, waitMilliseconds: null };
  const { parallelism = 1, podReplacementPolicy } = spec;
  const completions = spec.completions ?? null;
  const open = completions === null ? parallelism : Math.max(0, completions - counts.succeeded);
  // Without `completions`, the job starts no more pods after the first success.
  const isLast = completions === null && counts.succeeded > 0;
  const wanted = isLast ? Math.min(active.length, parallelism) : Math.min(parallelism, open);
  const surplus = active.length - wanted;
  if (surplus > 0)
    return {
      create: [],
      remove: surplusPods({ pods: active, related: active, count: surplus, nowMilliseconds }),
      waitMilliseconds: null,
    };
  const leaving = pods.filter((pod) => isDeleted(pod) && !hasEnded(pod));
  const blocked = podReplacementPolicy === 'Failed' ? leaving : [];
  const missing = Math.min(Math.max(0, wanted - active.length - blocked.length), roomForPods(job, active));
  if (missing === 0) return { create: [], remove: [], waitMilliseconds: null };
  if (spec.completionMode === 'Indexed') return chooseIndexes(facts, [...active, ...blocked], missing);
  const waitMilliseconds = delayAfter(facts, pods);
  if (waitMilliseconds > 0) return { create: [], remove: [], waitMilliseconds };
  return {
    create: Array.from({ length: missing }, () => jobPod(job, null, 0)),
    remove: [],
    waitMilliseconds: null,
  };
}

/** Creates pods for the lowest indexes that have no running pod, and have neither completed nor failed. */
function chooseIndexes(facts: ChoiceFacts, running: readonly ApiObject[], missing: number): PodChoice {
  const { job, spec, counts, pods } = facts;
  const taken = counts.completedIndexes
    .union(counts.failedIndexes)
    .with(running.flatMap((pod) => indexOf(pod) ?? []));
  const hasLimit = (spec.backoffLimitPerIndex ?? null) !== null;
  const common = hasLimit ? 0 : delayAfter(facts, pods);
  const create: ApiObject[] = [];
  const waits: number[] = common > 0 ? [common] : [];
  for (const index of taken.missingBelow(spec.completions ?? 0)) {
    if (create.length >= missing || common > 0) break;
    const own = hasLimit ? pods.filter((pod) => indexOf(pod) === index) : [];
    const waitMilliseconds = hasLimit ? delayAfter(facts, own) : 0;
    if (waitMilliseconds > 0) waits.push(waitMilliseconds);
    else create.push(jobPod(job, index, failuresOf(own, spec)));
  }
  return { create, remove: [], waitMilliseconds: waits.length === 0 ? null : Math.min(...waits) };
}

function failuresOf(pods: readonly ApiObject[], spec: Partial<JobSpec>): number {
  const failed = pods.filter((pod) => hasFailed(pod, spec));
  return Math.max(0, ...failed.map((pod) => failuresBefore(pod) + 1));
}

/**
 * Milliseconds until the next pod may start: 10 s after the first failure since the last success, doubling
 * with each further failure.
 */
function delayAfter({ spec, nowMilliseconds }: ChoiceFacts, pods: readonly ApiObject[]): number {
  const lastSuccess = Math.max(0, ...pods.filter(hasSucceeded).map((pod) => endedAtMilliseconds(pod)));
  const failures = pods
    .filter((pod) => hasFailed(pod, spec))
    .map((pod) => endedAtMilliseconds(pod))
    .filter((ended) => ended > lastSuccess);
  if (failures.length === 0) return 0;
  const delay = backoff(failures.length - 1, { first: firstDelayMilliseconds, max: maxDelayMilliseconds });
  return Math.max(0, Math.max(...failures) + delay - nowMilliseconds);
}
