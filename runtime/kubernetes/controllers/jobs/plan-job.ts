/**
 * Runs the pods of a job until enough of them have succeeded or too many have failed, and writes the job's
 * status. (pkg/controller/job/job_controller.go) Pure.
 */

import { timeOf } from '../../../base/clock.ts';
import type { ApiObject, ObjectLike } from '../../api/objects/object-bytes.ts';
import { isDeleted } from '../../api/objects/object-state.ts';
import type {
  Job,
  JobCondition,
  JobSpec,
  JobStatus,
} from '../../api/schemas/generated/types/api-batch-v1.ts';
import { isFinished } from '../../apiserver/kinds/batch/job-conditions.ts';
import { claimOwned } from '../../client/machinery/ownership.ts';
import { hasEnded, isActive, isReady } from '../../client/machinery/pod-state.ts';
import type { EventText } from '../../client/machinery/record-events.ts';
import { refIn, resources } from '../../client/object-ref.ts';
import { statusChange, type Write } from '../../client/writes.ts';
import { type PodAction, podActions, writeActions } from '../workloads/make-pods.ts';
import { maxPodsAtOnce } from '../workloads/pending-limit.ts';
import { choosePods } from './choose-pods.ts';
import { countPods } from './count-pods.ts';
import { decideJob, type JobDecision, type JobVerdict } from './decide-job.ts';
import { trackingFinalizer } from './job-pod.ts';

export interface ObservedJob {
  readonly job: ObjectLike<Job>;
  /** The pods that the job owns or may adopt. */
  readonly pods: readonly ApiObject[];
  readonly nowMilliseconds: number;
}

export type JobAction =
  PodAction | { readonly kind: 'event'; readonly owner: ApiObject; readonly event: EventText };

/** The name of this controller. A job with a different name in `managedBy` belongs to another controller. */
const ownName = 'kubernetes.io/job-controller';

export function planJob({ job, pods, nowMilliseconds }: ObservedJob): readonly JobAction[] {
  const spec: Partial<JobSpec> = job.spec ?? {};
  const before = job.status ?? {};
  if ((spec.managedBy ?? ownName) !== ownName || isFinished(before)) return [];
  const { owned, writes } = claimOwned(job, resources.pods, pods);
  const active = owned.filter(isActive);
  const status = withStart(before, spec, nowMilliseconds);
  const counts = countPods(spec, status, owned);
  const facts = { spec, status, counts, pods: owned, active, nowMilliseconds };
  const verdict = decideJob(facts);
  const next = nextStatus(facts, verdict);
  const { create, remove } = choosePods({ ...facts, job, isEnding: verdict !== null });
  const counting = [...statusChange(resources.jobs, job, next), ...counts.counted.map(releaseOf)];
  return [
    ...writeActions(job, [...writes, ...counting]),
    ...podActions('delete pods', job, remove.slice(0, maxPodsAtOnce)),
    ...podActions('create pods', job, isDeleted(job) ? [] : create.slice(0, maxPodsAtOnce)),
    ...eventsOf(before, next).map((event) => ({ kind: 'event', owner: job, event }) as const),
  ];
}

/** Sets the start time when the job is first allowed to run pods, and again when a suspended job resumes. */
function withStart(status: JobStatus, { suspend }: Partial<JobSpec>, nowMilliseconds: number): JobStatus {
  const wasSuspended = conditionOf(status, 'Suspended')?.status === 'True';
  if (suspend === true || (status.startTime && !wasSuspended)) return status;
  return { ...status, startTime: timeOf(nowMilliseconds) };
}

function nextStatus(facts: JobDecision, verdict: JobVerdict | null): JobStatus {
  const { spec, status, counts, pods, active, nowMilliseconds } = facts;
  const terminating = pods.filter((pod) => isDeleted(pod) && !hasEnded(pod)).length;
  const hasStopped = active.length + terminating === 0 && counts.isSettled;
  const final = verdict !== null && hasStopped ? finalOf(verdict) : null;
  const time = timeOf(nowMilliseconds);
  const conditions = [verdict, final, suspensionOf(status, spec, verdict)].reduce(
    (all, wanted) => (wanted === null ? all : withCondition(all, wanted, time)),
    status.conditions ?? [],
  );
  return {
    ...status,
    ...counts.status,
    active: active.length,
    ready: active.filter(isReady).length,
    terminating,
    ...(conditions.length === 0 ? {} : { conditions }),
    ...(final?.type === 'Complete' ? { completionTime: time } : {}),
  };
}

interface WantedCondition {
  readonly type: string;
  readonly status?: 'True' | 'False';
  readonly reason: string;
  readonly message: string;
}

function finalOf({ type, reason, message }: JobVerdict): WantedCondition {
  return { type: type === 'FailureTarget' ? 'Failed' : 'Complete', reason, message };
}

function suspensionOf(
  status: JobStatus,
  { suspend }: Partial<JobSpec>,
  verdict: JobVerdict | null,
): WantedCondition | null {
  if (verdict !== null) return null;
  const isShown = conditionOf(status, 'Suspended')?.status === 'True';
  if (suspend === true) return { type: 'Suspended', reason: 'JobSuspended', message: 'Job suspended' };
  return isShown
    ? { type: 'Suspended', status: 'False', reason: 'JobResumed', message: 'Job resumed' }
    : null;
}

function withCondition(
  conditions: readonly JobCondition[],
  { status = 'True', ...wanted }: WantedCondition,
  time: string,
): readonly JobCondition[] {
  const known = conditions.find(({ type }) => type === wanted.type);
  if (known?.status === status) return conditions;
  const condition = { ...wanted, status, lastProbeTime: time, lastTransitionTime: time };
  return [...conditions.filter((one) => one !== known), condition];
}

function conditionOf({ conditions }: JobStatus, wanted: string): JobCondition | undefined {
  return (conditions ?? []).find(({ type }) => type === wanted);
}

/**
 * Removes the pod's finalizer, so that the pod can be deleted. From now on, the job's status accounts for the
 * pod.
 */
export function releaseOf({ metadata }: ApiObject): Write {
  const finalizers = { '$deleteFromPrimitiveList/finalizers': [trackingFinalizer] };
  const body = { metadata: { uid: metadata.uid, ...finalizers } };
  return { kind: 'patch', ref: refIn(resources.pods, metadata), patch: { kind: 'strategic', body } };
}

function eventsOf(before: JobStatus, next: JobStatus): readonly EventText[] {
  return (next.conditions ?? []).flatMap((condition): readonly EventText[] => {
    const { type, status, reason = '', message = '' } = condition;
    if (conditionOf(before, type ?? '')?.status === status) return [];
    if (type === 'Complete') return [{ type: 'Normal', reason: 'Completed', message: 'Job completed' }];
    if (type === 'Failed') return [{ type: 'Warning', reason, message }];
    if (type !== 'Suspended') return [];
    return [{ type: 'Normal', reason: status === 'True' ? 'Suspended' : 'Resumed', message }];
  });
}

/** Milliseconds until the job must be checked again even without a change; null for never. */
export function nextCheckInMilliseconds({ job, pods, nowMilliseconds }: ObservedJob): number | null {
  const spec: Partial<JobSpec> = job.spec ?? {};
  const status = job.status ?? {};
  if (isFinished(status) || spec.suspend === true) return null;
  const active = pods.filter(isActive);
  const counts = countPods(spec, status, pods);
  const facts = { spec, status, counts, pods, active, nowMilliseconds };
  const { waitMilliseconds } = choosePods({ ...facts, job, isEnding: false });
  const seconds = spec.activeDeadlineSeconds ?? null;
  const deadlineMilliseconds =
    Date.parse(status.startTime ?? '') + Number(seconds ?? 0) * 1000 - nowMilliseconds;
  const times = [
    ...(waitMilliseconds === null ? [] : [waitMilliseconds]),
    ...(seconds === null || !(deadlineMilliseconds > 0) ? [] : [deadlineMilliseconds]),
  ];
  return times.length === 0 ? null : Math.min(...times);
}
