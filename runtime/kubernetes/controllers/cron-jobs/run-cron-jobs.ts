/** The controller that starts the jobs of cron jobs. `plan-cron-job.ts` decides when a job starts. */
import type { ApiObject } from '../../api/objects/object-bytes.ts';
import { ApiError } from '../../api/status.ts';
import type { ControllerContext } from '../../client/controller-context.ts';
import { followClockSteps } from '../../client/machinery/clock-steps.ts';
import { runController } from '../../client/machinery/controller.ts';
import { openOwnWrites } from '../../client/machinery/own-writes.ts';
import { controllerOf, isControlledBy } from '../../client/machinery/ownership.ts';
import { eventRecorder } from '../../client/machinery/record-events.ts';
import { keyOf, resources } from '../../client/object-ref.ts';
import {
  type CronAction,
  nextStartInMilliseconds,
  type ObservedCronJob,
  planCronJob,
} from './plan-cron-job.ts';

/** @param isTimeAgreed whether the clock shows the time of most members */
export function runCronJobs(context: ControllerContext, isTimeAgreed = () => true): void {
  const { clock, informers, log } = context;
  const client = context.clientOf('cronjob-controller');
  const cronJobs = informers.of(resources.cronJobs);
  const jobs = informers.of(resources.jobs);
  const writes = openOwnWrites({ client, informers, clock });
  const record = eventRecorder({ client, component: 'cronjob-controller', clock, log });
  const keysOfJob = (job: ApiObject): readonly string[] => {
    const owner = controllerOf(job);
    const { namespace = '' } = job.metadata;
    return owner?.kind === 'CronJob' ? [keyOf({ metadata: { namespace, name: owner.name } })] : [];
  };
  const queue = runController<ObservedCronJob, CronAction>(
    {
      name: 'cron jobs',
      sources: [
        { informer: cronJobs, keysOf: (cronJob) => [keyOf(cronJob)] },
        { informer: jobs, keysOf: keysOfJob },
      ],
      isCurrent: writes.areShown,
      observe: (key) => {
        const cronJob = cronJobs.lister.byKey(key);
        const owned =
          cronJob === null
            ? []
            : jobs.lister
                .inNamespace(cronJob.metadata.namespace ?? '')
                .filter((job) => isControlledBy(job, cronJob));
        return { cronJob, jobs: owned, nowMilliseconds: clock.wallNow(), isTimeAgreed: isTimeAgreed() };
      },
      plan: planCronJob,
      act: async ({ owner, write, event }) => {
        if (write !== undefined)
          await writes.send(keyOf(owner), write).catch((error: unknown) => {
            // Ignore the error if an earlier attempt has created the job already.
            if (!(error instanceof ApiError) || error.reason !== 'AlreadyExists') throw error;
          });
        if (event !== undefined) record(owner, event);
      },
      againAfter: nextStartInMilliseconds,
    },
    context,
  );
  void followClockSteps(clock, context.signal, () => {
    for (const cronJob of cronJobs.lister.all()) queue.add(keyOf(cronJob));
  });
}
