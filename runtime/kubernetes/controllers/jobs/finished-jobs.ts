/** Deletes finished jobs after their time to live. (pkg/controller/ttlafterfinished) */
import type { ObjectLike } from '../../api/objects/object-bytes.ts';
import { isDeleted } from '../../api/objects/object-state.ts';
import type { Job } from '../../api/schemas/generated/types/api-batch-v1.ts';
import type { ControllerContext } from '../../client/controller-context.ts';
import { runWriter } from '../../client/machinery/controller.ts';
import { refIn, resources } from '../../client/object-ref.ts';
import type { Write } from '../../client/writes.ts';

/**
 * Milliseconds until the job is deleted, at least 0; null if it is not finished, is being deleted or has no
 * time to live.
 */
export function removalDueIn(job: ObjectLike<Job> | null, nowMilliseconds: number): number | null {
  if (job === null || isDeleted(job)) return null;
  const { ttlSecondsAfterFinished: seconds } = job.spec ?? {};
  const conditions = job.status?.conditions ?? [];
  const end = conditions.find(
    ({ type, status }) => (type === 'Complete' || type === 'Failed') && status === 'True',
  );
  if (typeof seconds !== 'number' || end === undefined) return null;
  const finishedMilliseconds = Date.parse(end.lastTransitionTime ?? '');
  return Number.isNaN(finishedMilliseconds)
    ? null
    : Math.max(0, finishedMilliseconds + seconds * 1000 - nowMilliseconds);
}

/**
 * Deletes the job only if it has not changed since it was read, because its time to live may have been
 * extended.
 */
export function planJobRemoval(job: ObjectLike<Job> | null, nowMilliseconds: number): readonly Write[] {
  if (job === null || removalDueIn(job, nowMilliseconds) !== 0) return [];
  const { uid = '', resourceVersion = '' } = job.metadata;
  const options = { uid, resourceVersion, propagation: 'Foreground' } as const;
  return [{ kind: 'remove', ref: refIn(resources.jobs, job.metadata), options }];
}

export function runFinishedJobs(context: ControllerContext): void {
  const { clock, informers } = context;
  const client = context.clientOf('ttl-after-finished-controller');
  const jobs = informers.of(resources.jobs);
  runWriter(context, client, {
    name: 'finished jobs',
    sources: [jobs],
    observe: (key) => jobs.lister.byKey(key),
    plan: (job) => planJobRemoval(job, clock.wallNow()),
    againAfter: (job) => removalDueIn(job, clock.wallNow()) || null,
  });
}
