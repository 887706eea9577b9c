/**
 * Creates a job when a cron job is due, deletes old ones, and keeps the list of active jobs.
 * (pkg/controller/cronjob/cronjob_controllerv2.go) Pure.
 */

import { timeOf } from '../../../base/clock.ts';
import type { ApiObject, ObjectLike } from '../../api/objects/object-bytes.ts';
import { hasCondition, isDeleted } from '../../api/objects/object-state.ts';
import type { CronJob, CronJobStatus, Job } from '../../api/schemas/generated/types/api-batch-v1.ts';
import { isStopped } from '../../api/service-commands.ts';
import { isFinished } from '../../apiserver/kinds/batch/job-conditions.ts';
import { referenceTo } from '../../client/machinery/ownership.ts';
import type { EventText } from '../../client/machinery/record-events.ts';
import { refIn, resources } from '../../client/object-ref.ts';
import { statusChange, statusUpdate, type Write } from '../../client/writes.ts';
import { readSchedule } from './schedule.ts';

export interface ObservedCronJob {
  readonly cronJob: ObjectLike<CronJob>;
  /** The jobs that the cron job owns. */
  readonly jobs: readonly ObjectLike<Job>[];
  readonly nowMilliseconds: number;
  /**
   * False while `nowMilliseconds` is only this machine's time, and not yet the time that the members agree
   * on. Default: true.
   */
  readonly isTimeAgreed?: boolean;
}

export interface CronAction {
  readonly owner: ApiObject;
  readonly write?: Write;
  readonly event?: EventText;
}

/** Above this number of missed start times, Kubernetes warns that a clock may be wrong. */
const manyMissed = 100;
/** The current time counts as wrong if it is this far behind a time recorded in the cron job. */
const maxBehindMilliseconds = 60_000;
/** As in cron(8), a larger step back is a correction. After a smaller one, no job runs a second time. */
const correctionMilliseconds = 3 * 3_600_000;
/** While the time is unknown or wrong, a cron job is checked at this interval. */
const doubtMilliseconds = 10_000;
const scheduledAnnotation = 'batch.kubernetes.io/cronjob-scheduled-timestamp';

export function planCronJob(observed: ObservedCronJob): readonly CronAction[] {
  const { cronJob, jobs } = observed;
  if (isDeleted(cronJob)) return [];
  if (hasWrongRecord(observed)) return [continueFrom(observed.nowMilliseconds, cronJob)];
  const due = findDue(observed);
  const before = cronJob.status ?? {};
  const active = jobs.filter((job) => !isFinished(job.status ?? {}));
  const kept = due.replaces ? [] : active;
  const status: CronJobStatus = {
    ...before,
    active: kept.map(({ apiVersion, kind, metadata }) => {
      const { namespace, name, uid, resourceVersion } = metadata;
      const known = (before.active ?? []).find((one) => one.uid === uid);
      return known ?? { apiVersion, kind, namespace, name, uid, resourceVersion };
    }),
    ...lastSuccess(jobs, before),
    ...(due.startMilliseconds === null ? {} : { lastScheduleTime: timeOf(due.startMilliseconds) }),
  };
  return [
    ...due.events.map((event) => ({ owner: cronJob, event })),
    ...finishedEvents(cronJob, before, jobs),
    ...missingEvents(cronJob, before, jobs),
    ...(due.replaces ? active.map((job) => deleteJob(cronJob, job)) : []),
    // Create the job first, and then record its time in the status. If a failure comes in between, the retry
    // uses the same job name, so the job is not created twice.
    ...(due.startMilliseconds === null ? [] : [createJob(cronJob, due.startMilliseconds)]),
    ...statusChange(resources.cronJobs, cronJob, status).map((write) => ({ owner: cronJob, write })),
    ...oldJobs(cronJob, jobs),
  ];
}

/** Milliseconds until the next job is due; null for never. */
export function nextStartInMilliseconds(observed: ObservedCronJob): number | null {
  const { cronJob, nowMilliseconds } = observed;
  const { schedule = '', timeZone, suspend } = cronJob.spec ?? {};
  if (suspend === true || isStopped(cronJob) || schedule === '') return null;
  if (doubtOf(observed) !== null) return doubtMilliseconds;
  const next = readSchedule(schedule, timeZone ?? null).nextAfter(nowMilliseconds);
  return next === null ? null : next - nowMilliseconds;
}

interface Due {
  /** The scheduled time of the job to start now; null if no job starts. */
  readonly startMilliseconds: number | null;
  /** Whether the running jobs are deleted. */
  readonly replaces: boolean;
  readonly events: readonly EventText[];
}

function findDue(observed: ObservedCronJob): Due {
  const { cronJob, jobs, nowMilliseconds } = observed;
  const none = { startMilliseconds: null, replaces: false, events: [] };
  const { metadata, spec, status } = cronJob;
  const { schedule = '', timeZone, suspend, startingDeadlineSeconds, concurrencyPolicy } = spec ?? {};
  if (suspend === true || isStopped({ metadata }) || schedule === '') return none;
  const doubt = doubtOf(observed);
  if (doubt !== null)
    return { ...none, events: [{ type: 'Warning', reason: 'UnknownTime', message: doubt }] };
  const times = readSchedule(schedule, timeZone ?? null);
  const lastMilliseconds =
    Date.parse(status?.lastScheduleTime ?? metadata?.creationTimestamp ?? '') || nowMilliseconds;
  const deadline = startingDeadlineSeconds ?? null;
  const fromMilliseconds =
    deadline === null
      ? lastMilliseconds
      : Math.max(lastMilliseconds, nowMilliseconds - Number(deadline) * 1000);
  const startMilliseconds = times.lastIn(fromMilliseconds, nowMilliseconds);
  if (startMilliseconds === null) return none;
  const events =
    countMissed(times.nextAfter, fromMilliseconds, startMilliseconds) > manyMissed ? [tooManyMissed] : [];
  const active = jobs.filter((job) => !isFinished(job.status ?? {}));
  if (jobs.some((job) => job.metadata.name === jobNameOf(cronJob, startMilliseconds))) return none;
  if (concurrencyPolicy === 'Forbid' && active.length > 0) return { ...none, events: [alreadyActive] };
  return { startMilliseconds, replaces: concurrencyPolicy === 'Replace' && active.length > 0, events };
}

/**
 * Returns why the time cannot be trusted; null if it can. No job starts while the time is in doubt. A start
 * could otherwise be recorded with a time in the future, which would prevent all starts until that time.
 */
function doubtOf({ cronJob, nowMilliseconds, isTimeAgreed = true }: ObservedCronJob): string | null {
  if (!isTimeAgreed) return 'No job starts until the members of the cluster have agreed on the time.';
  const recorded = cronJob.status?.lastScheduleTime || (cronJob.metadata.creationTimestamp ?? '');
  if (!(Date.parse(recorded) - nowMilliseconds > maxBehindMilliseconds)) return null;
  return `No job starts, because the time of the cluster is before ${recorded}, which this CronJob has recorded. Let the machines reach a time server. If their clocks are right, create the CronJob again.`;
}

/** Whether the last start has a date in the future. A time before the creation is itself wrong. */
function hasWrongRecord({ cronJob, nowMilliseconds, isTimeAgreed = true }: ObservedCronJob): boolean {
  const created = Date.parse(cronJob.metadata.creationTimestamp ?? '');
  const recorded = Date.parse(cronJob.status?.lastScheduleTime ?? '');
  return isTimeAgreed && nowMilliseconds >= created && recorded - nowMilliseconds > correctionMilliseconds;
}

function continueFrom(nowMilliseconds: number, cronJob: ObjectLike<CronJob>): CronAction {
  const status = { ...cronJob.status, lastScheduleTime: timeOf(nowMilliseconds) };
  const message = `The last start was recorded at ${cronJob.status?.lastScheduleTime}, which is in the future. The schedule continues from now.`;
  return {
    owner: cronJob,
    write: statusUpdate(resources.cronJobs, cronJob, status),
    event: { type: 'Warning', reason: 'TimeCorrected', message },
  };
}

const alreadyActive: EventText = {
  type: 'Normal',
  reason: 'JobAlreadyActive',
  message: 'Not starting job because prior execution is running and concurrency policy is Forbid',
};
const tooManyMissed: EventText = {
  type: 'Warning',
  reason: 'TooManyMissedTimes',
  message: 'too many missed start times. Set or decrease .spec.startingDeadlineSeconds or check clock skew',
};

function countMissed(
  nextAfter: (ms: number) => number | null,
  fromMilliseconds: number,
  toMilliseconds: number,
): number {
  let count = 0;
  for (
    let ms: number | null = fromMilliseconds;
    ms !== null && ms < toMilliseconds && count <= manyMissed;
    ms = nextAfter(ms)
  )
    count += 1;
  return count;
}

function jobNameOf({ metadata }: ApiObject, startMilliseconds: number): string {
  return `${metadata.name}-${Math.floor(startMilliseconds / 60_000)}`;
}

function createJob(cronJob: ObjectLike<CronJob>, startMilliseconds: number): CronAction {
  const { jobTemplate } = cronJob.spec ?? {};
  const { labels, annotations } = jobTemplate?.metadata ?? {};
  const name = jobNameOf(cronJob, startMilliseconds);
  const object = {
    kind: 'Job',
    apiVersion: 'batch/v1',
    metadata: {
      name,
      namespace: cronJob.metadata.namespace ?? '',
      ...(labels && { labels }),
      annotations: { ...annotations, [scheduledAnnotation]: timeOf(startMilliseconds) },
      ownerReferences: [referenceTo(cronJob)],
    },
    spec: jobTemplate?.spec,
  };
  return {
    owner: cronJob,
    write: { kind: 'create', of: resources.jobs, object },
    event: { type: 'Normal', reason: 'SuccessfulCreate', message: `Created job ${name}` },
  };
}

function lastSuccess(jobs: readonly ObjectLike<Job>[], before: CronJobStatus): Partial<CronJobStatus> {
  const times = jobs.map((job) => job.status?.completionTime ?? '').filter((time) => time !== '');
  const latest = [...times, before.lastSuccessfulTime ?? ''].sort().at(-1);
  return latest ? { lastSuccessfulTime: latest } : {};
}

function finishedEvents(
  owner: ApiObject,
  before: CronJobStatus,
  jobs: readonly ObjectLike<Job>[],
): readonly CronAction[] {
  const wasActive = new Set((before.active ?? []).map(({ uid }) => uid));
  return jobs
    .filter((job) => wasActive.has(job.metadata.uid) && isFinished(job.status ?? {}))
    .map((job) => {
      const message = `Saw completed job: ${job.metadata.name}, condition: ${hasFailed(job) ? 'Failed' : 'Complete'}`;
      return { owner, event: { type: 'Normal', reason: 'SawCompletedJob', message } as const };
    });
}

function missingEvents(
  owner: ApiObject,
  before: CronJobStatus,
  jobs: readonly ObjectLike<Job>[],
): readonly CronAction[] {
  return (before.active ?? [])
    .filter(({ uid }) => !jobs.some(({ metadata }) => metadata.uid === uid))
    .map(({ name }) => ({
      owner,
      event: { type: 'Normal', reason: 'MissingJob', message: `Active job went missing: ${name}` },
    }));
}

/** Deletes the oldest finished jobs that exceed the history limits for successful and failed jobs. */
function oldJobs(cronJob: ObjectLike<CronJob>, jobs: readonly ObjectLike<Job>[]): readonly CronAction[] {
  const { successfulJobsHistoryLimit = 3, failedJobsHistoryLimit = 1 } = cronJob.spec ?? {};
  const finished = jobs.filter((job) => isFinished(job.status ?? {}) && !isDeleted(job));
  const surplus = (of: readonly ApiObject[], limit: number): readonly ApiObject[] =>
    of.toSorted((a, b) => (startOf(a) < startOf(b) ? -1 : 1)).slice(0, Math.max(0, of.length - limit));
  const removed = [
    ...surplus(finished.filter(hasFailed), failedJobsHistoryLimit ?? finished.length),
    ...surplus(
      finished.filter((job) => !hasFailed(job)),
      successfulJobsHistoryLimit ?? finished.length,
    ),
  ];
  return removed.map((job) => deleteJob(cronJob, job));
}

function deleteJob(cronJob: ObjectLike<CronJob>, job: ObjectLike<Job>): CronAction {
  return {
    owner: cronJob,
    write: removalWithPods(job),
    event: { type: 'Normal', reason: 'SuccessfulDelete', message: `Deleted job ${job.metadata.name}` },
  };
}

/** Deletes a job together with its pods. By default, the pods would stay and continue to run. */
function removalWithPods({ metadata }: ApiObject): Write {
  const { uid = '' } = metadata;
  return {
    kind: 'remove',
    ref: refIn(resources.jobs, metadata),
    options: { uid, propagation: 'Background' },
  };
}

function startOf(job: ObjectLike<Job>): string {
  return job.status?.startTime ?? '';
}

function hasFailed(job: ObjectLike<Job>): boolean {
  return hasCondition(job, 'Failed');
}
