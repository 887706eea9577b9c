/** The controller that starts the jobs of cron jobs. `plan-cron-job.ts` decides when a job starts. */
import type { ControllerContext } from '../../client/controller-context.ts';
import { followClockSteps } from '../../client/machinery/clock-steps.ts';
import { controlledBy } from '../../client/machinery/lookups.ts';
import { keyOf, resources } from '../../client/object-ref.ts';
import { ignoreExisting } from '../../client/writes.ts';
import { openWorkloads } from '../workloads/open-workloads.ts';
import { nextStartInMilliseconds, type ObservedCronJob, planCronJob } from './plan-cron-job.ts';

/** @param isTimeAgreed whether the clock shows the time of most members */
export function runCronJobs(context: ControllerContext, isTimeAgreed = () => true): void {
  const { clock, informers } = context;
  const cronJobs = openWorkloads(context, {
    kind: 'CronJob',
    resource: resources.cronJobs,
    component: 'cronjob-controller',
  });
  const jobs = informers.of(resources.jobs);
  const queue = cronJobs.run({
    name: 'cron jobs',
    owned: [jobs],
    observe: (cronJob): ObservedCronJob => ({
      cronJob,
      jobs: controlledBy(jobs.lister, cronJob.metadata),
      nowMilliseconds: clock.wallNow(),
      isTimeAgreed: isTimeAgreed(),
    }),
    plan: planCronJob,
    act: async ({ owner, write, event }) => {
      // An earlier attempt may have created the job already.
      if (write !== undefined) await cronJobs.send(owner, write).catch(ignoreExisting);
      if (event !== undefined) cronJobs.record(owner, event);
    },
    againAfter: nextStartInMilliseconds,
  });
  void followClockSteps(clock, context.signal, () => {
    for (const cronJob of cronJobs.informer.lister.all()) queue.add(keyOf(cronJob));
  });
}
