/** Kubernetes' conformance tests of Jobs and CronJobs (apps/job, apps/cronjob). */
import t, { type Test } from 'tap';
import { merge } from '../testing/objects.ts';
import type { Json } from '../testing/open-cluster.ts';
import { type Clients, openWorkloads } from '../testing/open-workloads.ts';
import {
  conditionOf,
  controllerOf,
  holdsFor,
  job,
  nameOf,
  unique,
  untilReady,
} from '../testing/workload-steps.ts';

const { test, cluster } = await openWorkloads(t);

async function untilComplete(t: Test, { jobs }: Clients, completions: number): Promise<void> {
  const done = await jobs.until('j', (one) => conditionOf(one, 'Complete'), 180);
  t.equal(done.status.succeeded, completions);
  t.match(conditionOf(done, 'Complete'), { status: 'True', reason: 'CompletionsReached' });
}

await test('Job should allow to use the pod failure policy on exit code to fail the job early', async (t, {
  jobs,
}) => {
  const podFailurePolicy = { rules: [{ action: 'FailJob', onExitCodes: { operator: 'In', values: [1] } }] };
  await jobs.create(job('j', ['fail-once'], { podFailurePolicy }));
  const failed = await jobs.until('j', (one) => conditionOf(one, 'Failed'));
  t.match(conditionOf(failed, 'Failed'), { status: 'True', reason: 'PodFailurePolicy' });
});

await test('Job should allow to use a pod failure policy to ignore failure matching on DisruptionTarget condition', async (t, api) => {
  const { jobs, pods } = api;
  const rules = [{ action: 'Ignore', onPodConditions: [{ type: 'DisruptionTarget', status: 'True' }] }];
  const counts = { parallelism: 3, completions: 3, backoffLimit: 2, completionMode: 'Indexed' };
  await jobs.create(job('j', ['run-once'], { ...counts, podFailurePolicy: { rules } }));
  await jobs.until('j', ({ status }) => status.ready === 3);
  const evict = async (name: string): Promise<void> => {
    const body = { apiVersion: 'policy/v1', kind: 'Eviction', metadata: { name } };
    t.equal((await cluster.ask('POST', `${pods.path}/${name}/eviction`, { body })).code, 201);
    await pods.untilGone(name);
  };
  await Promise.all((await untilReady(pods, 3)).map(nameOf).map(evict));
  await untilComplete(t, api, 3);
});

await test('Job should create pods for an Indexed job with completion indexes and specified hostname', async (t, api) => {
  await api.jobs.create(job('j', ['exit', '0'], { completionMode: 'Indexed' }));
  await untilComplete(t, api, 4);
  const key = 'batch.kubernetes.io/job-completion-index';
  const succeeded = (await api.pods.list('job-name=j')).filter(({ status }) => status.phase === 'Succeeded');
  t.same(
    succeeded
      .map(({ metadata, spec }) => [metadata.annotations[key], metadata.labels[key], spec.hostname])
      .sort(),
    ['0', '1', '2', '3'].map((index) => [index, index, `j-${index}`]),
  );
});

await test('Job should delete a job', async (t, { jobs, pods }) => {
  await jobs.create(job('j', ['run']));
  await untilReady(pods, 2);
  await jobs.remove('j', { propagationPolicy: 'Background' });
  await pods.untilList((all) => all.length === 0);
  t.equal(await jobs.find('j'), null);
});

await test('Job should adopt matching orphans and release non-matching pods', async (t, { jobs, pods }) => {
  const { uid } = (await jobs.create(job('j', ['run']))).metadata;
  const name = nameOf((await untilReady(pods, 2))[0]);
  await pods.update(name, ({ metadata }) => Object.assign(metadata, { ownerReferences: null }));
  t.match(controllerOf(await pods.until(name, controllerOf)), { kind: 'Job', name: 'j', uid });
  await pods.update(name, ({ metadata }) => Object.assign(metadata, { labels: null }));
  await pods.until(name, (one) => controllerOf(one) === undefined);
});

await test('Job should apply changes to a job status', async (t, { jobs, pods }) => {
  const { uid } = (await jobs.create(job('j', ['run']))).metadata;
  await untilReady(pods, 2);
  const condition = {
    type: 'CustomConditionType',
    status: 'True',
    lastTransitionTime: '2026-01-01T00:00:00Z',
  };
  const patch = { metadata: { annotations: { patchedstatus: 'true' } }, status: { conditions: [condition] } };
  t.match(await jobs.patch('j/status', patch, merge), patch);
  const later = { lastTransitionTime: '2026-01-02T00:00:00Z' };
  const updated = await jobs.update('j/status', (one) =>
    Object.assign(conditionOf(one, condition.type), later),
  );
  t.match(conditionOf(updated, condition.type), later);
  t.equal((await jobs.get('j/status')).metadata.uid, uid);
});

await test('Job should manage the lifecycle of a job', async (t, api) => {
  const { jobs, namespace } = api;
  const chosen = `unique=${namespace}`;
  const watch = await jobs.follow(chosen);
  await jobs.create(unique(job('j', ['exit', '0'], { suspend: true }), namespace));
  const patch = { metadata: { labels: { mark: 'patched' } } };
  t.match(await jobs.patch('j', patch), patch);
  await watch.next('MODIFIED', ({ metadata }) => metadata.labels.mark === 'patched');
  const updated = await jobs.update('j', ({ metadata, spec }) => {
    spec.suspend = false;
    metadata.annotations = { ...metadata.annotations, updated: 'true' };
  });
  await watch.next('MODIFIED', ({ metadata }) => metadata.annotations?.updated === 'true');
  t.equal(updated.metadata.annotations.updated, 'true');
  t.equal((await jobs.listAll(chosen)).length, 1);
  await untilComplete(t, api, 4);
  await jobs.removeAll(chosen, { propagationPolicy: 'Background' });
  await watch.next('DELETED');
  t.same(await jobs.listAll(chosen), []);
});

/** Kubernetes waits this long for a CronJob. */
const cronSeconds = 300;

function createCronJob({ cronJobs }: Clients, spec: Json): Promise<Json> {
  const jobTemplate = { spec: job('any', ['run'], { parallelism: 1, completions: 1 }).spec };
  return cronJobs.create({
    metadata: { name: 'c' },
    spec: { schedule: '*/1 * * * ?', jobTemplate, ...spec },
  });
}

const activeOf = ({ status }: Json): number => status.active?.length ?? 0;
const removeCronJob = ({ cronJobs }: Clients) => cronJobs.remove('c', { propagationPolicy: 'Background' });

async function untilOneJob(t: Test, { cronJobs, jobs }: Clients): Promise<string> {
  t.equal(activeOf(await cronJobs.until('c', activeOf, cronSeconds)), 1);
  const all = await jobs.list();
  t.equal(all.length, 1);
  return nameOf(all[0]);
}

// CronJobs start once a minute, so these tests run at the same time.
t.jobs = 4;
await Promise.all([
  test('CronJob should schedule multiple jobs concurrently', async (t, api) => {
    await createCronJob(api, { concurrencyPolicy: 'Allow' });
    await api.cronJobs.until('c', (one) => activeOf(one) >= 2, cronSeconds);
    t.ok((await api.jobs.list()).filter(({ status }) => !status.conditions).length >= 2);
    await removeCronJob(api);
  }),
  test('CronJob should not schedule new jobs when ForbidConcurrent', async (t, api) => {
    await createCronJob(api, { concurrencyPolicy: 'Forbid' });
    await untilOneJob(t, api);
    t.ok(await holdsFor(cronSeconds, async () => activeOf(await api.cronJobs.get('c')) < 2));
    await removeCronJob(api);
  }),
  test('CronJob should replace jobs when ReplaceConcurrent', async (t, api) => {
    await createCronJob(api, { concurrencyPolicy: 'Replace' });
    const first = await untilOneJob(t, api);
    const watch = await api.jobs.follow();
    await api.jobs.untilGone(first, cronSeconds);
    await watch.next('DELETED', (one) => nameOf(one) === first);
    await watch.next('ADDED');
    t.equal((await api.jobs.list()).length, 1);
    await removeCronJob(api);
  }),
  test('CronJob should not schedule jobs when suspended', async (t, api) => {
    await createCronJob(api, { suspend: true });
    t.ok(await holdsFor(cronSeconds, async () => activeOf(await api.cronJobs.get('c')) === 0));
    t.same(await api.jobs.list(), []);
    await removeCronJob(api);
  }),
]);
