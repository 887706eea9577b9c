import t from 'tap';
import type { Clock } from '../../../base/clock.ts';
import type { ApiObject } from '../../api/objects/object-bytes.ts';
import { resources } from '../../client/object-ref.ts';
import { namespaceOf, runControllers, runWorkloads } from '../testing/open-cluster.ts';
import { clock, openVirtualCluster, until } from '../testing/virtual-time.ts';
import { nextStartInMilliseconds, planCronJob } from './plan-cron-job.ts';

t.setTimeout(120_000);

const nowMilliseconds = Date.parse('2026-01-10T12:00:30Z');

function cronJob(spec: object = {}, status: object = {}): ApiObject {
  const metadata = { name: 'n', namespace: 'd', uid: 'u', creationTimestamp: '2026-01-10T11:58:00Z' };
  const jobTemplate = { spec: { template: { spec: { containers: [{ name: 'c', image: 'i' }] } } } };
  return {
    kind: 'CronJob',
    apiVersion: 'batch/v1',
    metadata,
    spec: { schedule: '* * * * *', jobTemplate, ...spec },
    status,
  } as ApiObject;
}

function job(name: string, condition: string | null, startTime = '2026-01-10T11:00:00Z'): ApiObject {
  const conditions = condition === null ? [] : [{ type: condition, status: 'True' }];
  const metadata = { name, namespace: 'd', uid: name };
  return { kind: 'Job', apiVersion: 'batch/v1', metadata, status: { startTime, conditions } } as ApiObject;
}

/** Describes the plan: created jobs, deleted jobs with the propagation policy, and the reasons of events. */
function changes(object: ApiObject, jobs: readonly ApiObject[] = []): readonly string[] {
  return planCronJob({ cronJob: object, jobs, nowMilliseconds }).flatMap(({ write, event }) => [
    ...(write?.kind === 'create' ? [`create ${write.object.metadata.name}`] : []),
    ...(write?.kind === 'remove' ? [`${write.options?.propagation} ${write.ref.name}`] : []),
    ...(event === undefined ? [] : [event.reason]),
  ]);
}

const due = `n-${Date.parse('2026-01-10T12:00:00Z') / 60_000}`;

t.test('planCronJob starts only one job, for the most recent missed start time', async (t) => {
  t.same(changes(cronJob()), [`create ${due}`, 'SuccessfulCreate']);
  t.same(changes(cronJob({ suspend: true })), []);
  t.same(changes(cronJob({}, { lastScheduleTime: '2026-01-10T12:00:00Z' })), []);
  t.same(changes(cronJob(), [job(due, null)]), [], 'no second job starts for the same time');
  t.same(changes(cronJob({ startingDeadlineSeconds: 10 })), [], 'no job starts after the starting deadline');
  const old = cronJob({}, { lastScheduleTime: '2026-01-01T12:00:00Z' });
  t.same(changes(old), ['TooManyMissedTimes', `create ${due}`, 'SuccessfulCreate']);
});

t.test('planCronJob starts no job while the time is unknown or wrong, and says so', async (t) => {
  const unknown = { cronJob: cronJob(), jobs: [], nowMilliseconds, isTimeAgreed: false };
  t.match(planCronJob(unknown), {
    length: 1,
    0: { event: { reason: 'UnknownTime', message: /have agreed/ } },
  });
  const early = { cronJob: cronJob({ schedule: '0 2 * * *' }), jobs: [], nowMilliseconds: 0 };
  t.match(planCronJob(early), { length: 1, 0: { event: { message: /is before 2026-01-10T11:58:00Z/ } } });
  t.equal(
    nextStartInMilliseconds(early),
    10_000,
    'the cron job is checked again soon, in case the clock is corrected',
  );
});

t.test('planCronJob continues from now after a date in the future was corrected', async (t) => {
  const future = { cronJob: cronJob({}, { lastScheduleTime: '2099-01-01T00:00:00Z' }), jobs: [] };
  t.match(planCronJob({ ...future, nowMilliseconds }), {
    length: 1,
    0: { write: { object: { status: { lastScheduleTime: /^2026-01-10T12:0/ } } } },
  });
  t.has(planCronJob({ ...future, nowMilliseconds: 0 }), [{ event: { reason: 'UnknownTime' } }]);
  t.same(changes(cronJob({}, { lastScheduleTime: '2026-01-10T14:00:00Z' })), ['UnknownTime']);
});

t.test('planCronJob follows the concurrency policy', async (t) => {
  const running = [job('a', null)];
  t.same(changes(cronJob({ concurrencyPolicy: 'Allow' }), running), [`create ${due}`, 'SuccessfulCreate']);
  t.same(changes(cronJob({ concurrencyPolicy: 'Forbid' }), running), ['JobAlreadyActive']);
  const replaced = ['Background a', 'SuccessfulDelete', `create ${due}`, 'SuccessfulCreate'];
  t.same(changes(cronJob({ concurrencyPolicy: 'Replace' }), running), replaced);
});

t.test('planCronJob reports an active job that was deleted', async (t) => {
  const waiting = cronJob({ suspend: true }, { active: [{ name: 'a', uid: 'a' }] });
  t.same(changes(waiting, [job('a', null)]), []);
  t.same(changes(waiting), ['MissingJob']);
});

t.test('planCronJob keeps only the newest finished jobs', async (t) => {
  const jobs = [1, 2, 3, 4].flatMap((hour) => [
    job(`good-${hour}`, 'Complete', `2026-01-10T0${hour}:00:00Z`),
    job(`bad-${hour}`, 'Failed', `2026-01-10T0${hour}:00:00Z`),
  ]);
  const removed = changes(cronJob({ suspend: true, failedJobsHistoryLimit: 2 }), jobs);
  t.same(
    removed.filter((one) => one.startsWith('Background')),
    ['Background bad-1', 'Background bad-2', 'Background good-1'],
  );
});

t.test('a cron job starts a job in the cluster, and lists it as active', async (t) => {
  const cluster = await openVirtualCluster(t);
  const { client } = cluster;
  runControllers(t, cluster);
  // The controllers' clock is one minute ahead, so a full minute has passed since the cron job was created.
  const wallNow = (): number => clock.wallNow() + 60_000;
  runWorkloads(t, cluster, { clock: { ...clock, wallNow } });
  await client.create(resources.namespaces, namespaceOf('d'));
  const { metadata, spec } = cronJob();
  const { name, namespace } = metadata;
  const created = { kind: 'CronJob', apiVersion: 'batch/v1', metadata: { name, namespace }, spec };
  (created.spec as { jobTemplate: { spec: { template: { spec: object } } } }).jobTemplate.spec.template.spec =
    {
      containers: [{ name: 'c', image: 'i' }],
      restartPolicy: 'Never',
    };
  await client.create(resources.cronJobs, created as ApiObject);
  const status = await until('a job is active', async () => {
    const found = await client.get({ ...resources.cronJobs, namespace: 'd', name: 'n' });
    const { active = [] } = (found.status ?? {}) as { active?: readonly { name?: string }[] };
    return active.length > 0 ? active : null;
  });
  const job = await client.get({ ...resources.jobs, namespace: 'd', name: status[0]?.name ?? '' });
  t.has(job.metadata.ownerReferences, [{ kind: 'CronJob', name: 'n', controller: true }]);
});

t.test('a daily cron job starts when the clock is set past its time', async (t) => {
  const cluster = await openVirtualCluster(t);
  const { client } = cluster;
  const hourMilliseconds = 3_600_000;
  let stepMilliseconds = 0;
  const stepping: Clock = {
    ...clock,
    wallNow: () => clock.wallNow() + stepMilliseconds,
    after: (ms, run) => {
      // Set the clock as soon as the controller waits for the start time, which it does an hour at a time.
      if (ms === hourMilliseconds) stepMilliseconds = 6 * hourMilliseconds;
      return clock.after(ms, run);
    },
  };
  runWorkloads(t, cluster, { clock: stepping });
  runControllers(t, cluster);
  await client.create(resources.namespaces, namespaceOf('d'));
  const template = { spec: { containers: [{ name: 'c', image: 'i' }], restartPolicy: 'Never' } };
  const schedule = `0 ${(new Date(clock.wallNow()).getUTCHours() + 5) % 24} * * *`;
  const daily = cronJob({ schedule, timeZone: 'UTC', jobTemplate: { spec: { template } } });
  await client.create(resources.cronJobs, { ...daily, metadata: { name: 'n', namespace: 'd' } });
  const jobs = async () => (await client.list({ ...resources.jobs, namespace: 'd' })).items;
  await until('a job exists', async () => (await jobs()).length > 0, 60);
  t.equal((await jobs()).length, 1);
});
