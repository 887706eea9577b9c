/** Kubernetes' conformance tests of Jobs and CronJobs (apps/job, apps/cronjob). */
import t, { type Test } from 'tap';
import { until } from '../../../../testing/until.ts';
import { merge } from '../testing/objects.ts';
import type { Json } from '../testing/open-cluster.ts';
import { type Clients, openWorkloads } from '../testing/open-workloads.ts';
import { schedulableNodes } from '../testing/schedulable-nodes.ts';
import { conditionOf, controllerOf, holdsFor, job, nameOf, unique } from '../testing/workload-steps.ts';

const { test, cluster } = await openWorkloads(t);

const ofJob = 'job=j';
const hasCondition = (one: Json, type: string): boolean => conditionOf(one, type)?.status === 'True';
const isFinished = (one: Json): boolean => hasCondition(one, 'Complete') || hasCondition(one, 'Failed');
const runs = ({ status }: Json): boolean => status.phase === 'Running';

/** Returns the job `j`. `ofJob` selects its pods. */
function testJob(command: readonly string[], spec: Json = {}): Json {
  const made = job('j', command, { manualSelector: false, ...spec });
  made.spec.template.metadata = { labels: { job: 'j' } };
  return made;
}

/** Returns a job whose pods all go to the same node, without the scheduler. */
async function jobOnNode(command: readonly string[], spec: Json): Promise<Json> {
  const [node] = await schedulableNodes(cluster);
  const made = testJob(command, spec);
  made.spec.template.spec.nodeName = nameOf(node);
  return made;
}

async function untilTwoRun({ pods }: Clients): Promise<void> {
  await pods.untilList((all) => all.filter(runs).length === 2, ofJob);
}

async function untilComplete(t: Test, { jobs }: Clients, completions: number): Promise<void> {
  await jobs.until('j', ({ status }) => status.succeeded === completions, 180);
  const done = await jobs.until('j', (one) => hasCondition(one, 'Complete'));
  t.equal(conditionOf(done, 'Complete').reason, 'CompletionsReached');
}

await test('Job should allow to use the pod failure policy on exit code to fail the job early', async (t, {
  jobs,
}) => {
  const podFailurePolicy = { rules: [{ action: 'FailJob', onExitCodes: { operator: 'In', values: [1] } }] };
  await jobs.create(await jobOnNode(['fail-once'], { podFailurePolicy }));
  const failed = await jobs.until('j', isFinished);
  t.match(conditionOf(failed, 'Failed'), { status: 'True', reason: 'PodFailurePolicy' });
});

await test('Job should allow to use a pod failure policy to ignore failure matching on DisruptionTarget condition', async (t, api) => {
  const { jobs, pods } = api;
  const rules = [{ action: 'Ignore', onPodConditions: [{ type: 'DisruptionTarget', status: 'True' }] }];
  const counts = { parallelism: 3, completions: 3, backoffLimit: 2, completionMode: 'Indexed' };
  await jobs.create(await jobOnNode(['run-once'], { ...counts, podFailurePolicy: { rules } }));
  await jobs.until('j', ({ status }) => status.ready === 3);
  const running = (await pods.list(ofJob)).filter(runs);
  t.equal(running.length, 3);
  const evict = async (name: string): Promise<void> => {
    const body = { apiVersion: 'policy/v1', kind: 'Eviction', metadata: { name, namespace: api.namespace } };
    t.equal((await cluster.ask('POST', `${pods.path}/${name}/eviction`, { body })).code, 201);
    await pods.untilGone(name);
  };
  await Promise.all(running.map(nameOf).map(evict));
  await untilComplete(t, api, 3);
});

await test('Job should create pods for an Indexed job with completion indexes and specified hostname', async (t, api) => {
  await api.jobs.create(testJob(['exit', '0'], { completionMode: 'Indexed' }));
  await untilComplete(t, api, 4);
  const key = 'batch.kubernetes.io/job-completion-index';
  const succeeded = (await api.pods.list(ofJob)).filter(({ status }) => status.phase === 'Succeeded');
  t.same(
    succeeded
      .map(({ metadata, spec }) => [metadata.annotations[key], metadata.labels[key], spec.hostname])
      .sort(),
    ['0', '1', '2', '3'].map((index) => [index, index, `j-${index}`]),
  );
});

await test('Job should delete a job', async (t, api) => {
  const { jobs, pods } = api;
  await jobs.create(testJob(['run']));
  await untilTwoRun(api);
  const { matchLabels } = (await jobs.get('j')).spec.selector;
  const watch = await pods.follow(
    Object.entries(matchLabels)
      .map(([key, value]) => `${key}=${value}`)
      .join(),
  );
  await jobs.remove('j', { propagationPolicy: 'Background' });
  await watch.next('DELETED');
  await watch.next('DELETED');
  t.same(await pods.list(), []);
  t.equal(await jobs.find('j'), null);
});

await test('Job should adopt matching orphans and release non-matching pods', async (t, api) => {
  const { jobs, pods } = api;
  const { uid } = (await jobs.create(testJob(['run']))).metadata;
  await untilTwoRun(api);
  const all = await pods.list(ofJob);
  t.equal(all.length, 2);
  const name = nameOf(all[0]);
  await pods.update(name, ({ metadata }) => Object.assign(metadata, { ownerReferences: null }));
  t.match(controllerOf(await pods.until(name, controllerOf)), { kind: 'Job', name: /^j$/, uid });
  await pods.update(name, ({ metadata }) => Object.assign(metadata, { labels: null }));
  await pods.until(name, (one) => controllerOf(one) === undefined);
});

await test('Job should apply changes to a job status', async (t, api) => {
  const { jobs } = api;
  const { uid } = (await jobs.create(testJob(['run']))).metadata;
  await untilTwoRun(api);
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
  const path = `${jobs.path}?labelSelector=${encodeURIComponent(chosen)}`;
  /** Starts a new watch at an earlier version, so the server must send the event from its history. */
  const untilEvent = async (
    version: string,
    type: string,
    holds: (metadata: Json) => boolean,
  ): Promise<void> => {
    const { events, close } = await cluster.watch(`${path}&resourceVersion=${version}`);
    await until(`the watch sends ${type}: ${holds}`, () =>
      events.some((one) => one.type === type && nameOf(one.object) === 'j' && holds(one.object.metadata)),
    );
    close();
  };
  const listed = await cluster.ask('GET', path);
  t.equal(listed.code, 200);
  await jobs.create(unique(testJob(['exit', '0'], { suspend: true }), namespace));
  const patch = { metadata: { labels: { mark: 'patched' } } };
  const patched = await jobs.patch('j', patch);
  await untilEvent(
    listed.object.metadata.resourceVersion,
    'MODIFIED',
    ({ labels }) => labels.mark === 'patched',
  );
  t.match(patched, patch);
  let readVersion = '';
  const updated = await jobs.update('j', ({ metadata, spec }) => {
    readVersion = metadata.resourceVersion;
    spec.suspend = false;
    metadata.annotations = { ...metadata.annotations, updated: 'true' };
  });
  await untilEvent(readVersion, 'MODIFIED', ({ annotations }) => annotations?.updated === 'true');
  t.equal(updated.metadata.annotations.updated, 'true');
  t.equal((await jobs.listAll(chosen)).length, 1);
  await untilComplete(t, api, 4);
  await jobs.removeAll(chosen, { propagationPolicy: 'Background' });
  await untilEvent(updated.metadata.resourceVersion, 'DELETED', ({ labels }) => labels.unique === namespace);
  t.same(await jobs.listAll(chosen), []);
});

/** Kubernetes waits this long for a CronJob. */
const cronSeconds = 300;

function createCronJob({ cronJobs }: Clients, spec: Json): Promise<Json> {
  const jobTemplate = { spec: job('any', ['run'], { parallelism: 1, completions: 1, backoffLimit: 1 }).spec };
  jobTemplate.spec.template.spec.restartPolicy = 'OnFailure';
  return cronJobs.create({
    metadata: { name: 'c' },
    spec: { schedule: '*/1 * * * ?', jobTemplate, ...spec },
  });
}

const activeOf = ({ status }: Json): number => status.active?.length ?? 0;
const removeCronJob = ({ cronJobs }: Clients) => cronJobs.remove('c', { propagationPolicy: 'Background' });

async function untilOneJob(t: Test, { cronJobs, jobs }: Clients): Promise<string> {
  await cronJobs.until('c', activeOf, cronSeconds);
  t.equal(activeOf(await cronJobs.get('c')), 1);
  const all = await jobs.list();
  t.same(all.map(isFinished), [false]);
  return nameOf(all[0]);
}

// CronJobs start once a minute, so these tests run at the same time.
t.jobs = 4;
await Promise.all([
  test('CronJob should schedule multiple jobs concurrently', async (t, api) => {
    await createCronJob(api, { concurrencyPolicy: 'Allow' });
    await api.cronJobs.until('c', (one) => activeOf(one) >= 2, cronSeconds);
    t.ok((await api.jobs.list()).filter((one) => !isFinished(one)).length >= 2);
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
    const otherJobs = async () => {
      const names = (await api.jobs.list()).filter(({ metadata }) => !metadata.deletionTimestamp).map(nameOf);
      return names.some((name) => name !== first) && names;
    };
    t.equal(
      (await until('there is a new job', otherJobs, cronSeconds)).length,
      1,
      'the first job is deleted',
    );
    await removeCronJob(api);
  }),
  test('CronJob should not schedule jobs when suspended', async (t, api) => {
    await createCronJob(api, { concurrencyPolicy: 'Allow', suspend: true });
    t.ok(await holdsFor(cronSeconds, async () => activeOf(await api.cronJobs.get('c')) === 0));
    t.same(await api.jobs.list(), []);
    await removeCronJob(api);
  }),
]);
