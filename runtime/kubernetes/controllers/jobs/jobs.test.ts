/** Tests jobs with a real API server. The test acts as the nodes: it writes how pods end. */
import t, { type Test } from 'tap';
import type { ApiObject } from '../../api/objects/object-bytes.ts';
import type { JobSpec, JobStatus } from '../../api/schemas/generated/types/api-batch-v1.ts';
import type { ApiClient } from '../../client/api-client.ts';
import { resources } from '../../client/object-ref.ts';
import { namespaceOf, runControllers, runWorkloads } from '../testing/open-cluster.ts';
import { clock, openVirtualCluster, until } from '../testing/virtual-time.ts';
import { indexOf, isTracked } from './job-pod.ts';

t.setTimeout(60_000);

async function start(t: Test) {
  const cluster = await openVirtualCluster(t);
  runControllers(t, cluster);
  const { warnings } = runWorkloads(t, cluster);
  await cluster.client.create(resources.namespaces, namespaceOf('d'));
  return { ...cluster, warnings };
}

function create(client: ApiClient, name: string, spec: Partial<JobSpec>): Promise<ApiObject> {
  const template = { spec: { containers: [{ name: 'c', image: 'i' }], restartPolicy: 'Never' } };
  const metadata = { name, namespace: 'd' };
  return client.create(resources.jobs, {
    kind: 'Job',
    apiVersion: 'batch/v1',
    metadata,
    spec: { template, ...spec },
  } as ApiObject);
}

async function statusOf(client: ApiClient, name: string): Promise<JobStatus> {
  return ((await client.get({ ...resources.jobs, namespace: 'd', name })).status ?? {}) as JobStatus;
}

async function podsOf(client: ApiClient, name: string): Promise<readonly ApiObject[]> {
  const { items } = await client.list({ ...resources.pods, namespace: 'd' });
  return items.filter(({ metadata }) => metadata.labels?.['job-name'] === name);
}

/** Ends a pod as its node would. */
async function end(client: ApiClient, pod: ApiObject, exitCode = 0, agoMilliseconds = 60_000): Promise<void> {
  const finishedAt = new Date(clock.wallNow() - agoMilliseconds).toISOString();
  const status = {
    phase: exitCode === 0 ? 'Succeeded' : 'Failed',
    containerStatuses: [
      {
        name: 'c',
        image: 'i',
        imageID: 'i',
        ready: false,
        restartCount: 0,
        state: { terminated: { exitCode, finishedAt } },
      },
    ],
  };
  const ref = { ...resources.pods, namespace: 'd', name: pod.metadata.name ?? '', subresource: 'status' };
  await client.patch(ref, { kind: 'merge', body: { status } });
}

const running = (pods: readonly ApiObject[]): readonly ApiObject[] =>
  pods.filter(({ status }) => !['Succeeded', 'Failed'].includes((status as { phase?: string })?.phase ?? ''));

t.test('a job runs its pods in parallel until enough have succeeded', async (t) => {
  const { client, warnings } = await start(t);
  await create(client, 'a', { completions: 3, parallelism: 2 });
  for (let done = 0; done < 3; done += 1) {
    const pods = await until('pods run', async () => {
      const found = running(await podsOf(client, 'a'));
      return found.length === Math.min(2, 3 - done) ? found : null;
    });
    t.ok(pods.every(isTracked));
    await end(client, pods[0]!);
  }
  const status = await until('the job is complete', async () => {
    const found = await statusOf(client, 'a');
    return found.completionTime ? found : null;
  });
  t.match(status, { succeeded: 3 });
  t.notOk(status.active);
  t.has(status.conditions, [
    { type: 'SuccessCriteriaMet', status: 'True', reason: 'CompletionsReached' },
    { type: 'Complete', status: 'True' },
  ]);
  const pods = await podsOf(client, 'a');
  t.equal(pods.length, 3);
  t.notOk(pods.some(isTracked), 'the pods can be deleted');
  t.same(warnings, []);
});

t.test(
  'an indexed job repeats the index that failed, and fails when it reaches its backoff limit',
  async (t) => {
    const { client } = await start(t);
    await create(client, 'b', { completions: 2, parallelism: 2, completionMode: 'Indexed', backoffLimit: 1 });
    const first = await until('both indexes run', async () => {
      const found = running(await podsOf(client, 'b'));
      return found.length === 2 ? found : null;
    });
    t.same(first.map(indexOf).sort(), [0, 1]);
    const [zero, one] = [0, 1].map((index) => first.find((pod) => indexOf(pod) === index)!) as [
      ApiObject,
      ApiObject,
    ];
    t.match(zero.spec, { hostname: 'b-0', containers: [{ env: [{ name: 'JOB_COMPLETION_INDEX' }] }] });
    await end(client, zero);
    await end(client, one, 1);
    const again = await until('index 1 runs again', async () => {
      const [pod] = running(await podsOf(client, 'b'));
      return pod === undefined || pod.metadata.uid === one.metadata.uid ? null : pod;
    });
    t.equal(indexOf(again), 1);
    await until('the failure is counted', async () => (await statusOf(client, 'b')).failed === 1);
    t.has(await statusOf(client, 'b'), { completedIndexes: '0', succeeded: 1 });
    await end(client, again, 1);
    const status = await until('the job has failed', async () => {
      const found = await statusOf(client, 'b');
      return found.conditions?.some(({ type }) => type === 'Failed') ? found : null;
    });
    t.match(status, { failed: 2, succeeded: 1 });
    t.match(status.conditions, [
      { type: 'FailureTarget' },
      { type: 'Failed', reason: 'BackoffLimitExceeded' },
    ]);
  },
);

t.test('a suspended job deletes its pods, and a deleted job leaves no pods behind', async (t) => {
  const { client } = await start(t);
  await create(client, 'c', { parallelism: 2, completions: 2 });
  const ref = { ...resources.jobs, namespace: 'd', name: 'c' };
  await until('the pods run', async () => (await podsOf(client, 'c')).length === 2);
  await client.patch(ref, { kind: 'merge', body: { spec: { suspend: true } } });
  await until('the pods are deleted', async () => (await podsOf(client, 'c')).length === 0);
  const conditions = [{ type: 'Suspended', status: 'True', reason: 'JobSuspended' }];
  await until('the job is suspended', async () => (await statusOf(client, 'c')).conditions?.length === 1);
  t.match(await statusOf(client, 'c'), { conditions });
  await client.patch(ref, { kind: 'merge', body: { spec: { suspend: false } } });
  await until('the pods run again', async () => (await podsOf(client, 'c')).length === 2);
  await client.remove(ref, { propagation: 'Background' });
  await until('no pod is left', async () => (await podsOf(client, 'c')).length === 0);
});
