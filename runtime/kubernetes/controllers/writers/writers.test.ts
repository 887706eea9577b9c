import { gzipSync } from 'node:zlib';
import t, { type Test } from 'tap';
import type { ApiObject } from '../../api/objects/object-bytes.ts';
import { listAt, stringAt } from '../../api/objects/read-path.ts';
import { hasEnded } from '../../client/machinery/pod-state.ts';
import { type ResourceName, refIn, resources } from '../../client/object-ref.ts';
import { runScheduler } from '../../scheduler/run-scheduler.ts';
import { namespaceOf, runControllers, runWorkloads } from '../testing/open-cluster.ts';
import { clock, openVirtualCluster, until } from '../testing/virtual-time.ts';

t.setTimeout(600_000);

const labels = { app: 'db' };
const imageOf = (pod: unknown) => stringAt(listAt(pod, 'spec', 'containers')[0], 'image');
const objectOf = (apiVersion: string, kind: string, name: string, more: object, metadata = {}) =>
  ({ apiVersion, kind, metadata: { name, namespace: 'd', ...metadata }, ...more }) as ApiObject;
const podSpec = (image: string, more = {}) => ({
  nodeName: 'n',
  containers: [{ name: 'c', image, volumeMounts: [{ name: 'data', mountPath: '/data' }], ...more }],
  volumes: [{ name: 'data', persistentVolumeClaim: { claimName: 'data' } }],
});
const workload = (kind: string, image: string, annotations = {}) => {
  const template = { metadata: { labels }, spec: podSpec(image) };
  return objectOf(
    'apps/v1',
    kind,
    'db',
    { spec: { selector: { matchLabels: labels }, template } },
    { annotations },
  );
};
const job = (metadata = {}, container = {}, name = 'migrate') => {
  const template = { spec: { ...podSpec(name, container), restartPolicy: 'Never' } };
  return objectOf('batch/v1', 'Job', name, { spec: { backoffLimit: 1, template } }, metadata);
};
const hook = (events: string) => ({ annotations: { 'helm.sh/hook': events } });

/** The test plays the node: a deleted pod runs until `endDeleted`. */
async function openTest(t: Test, first: ApiObject, accessMode = 'ReadWriteOnce') {
  const cluster = await openVirtualCluster(t);
  const { client } = cluster;
  runControllers(t, cluster);
  runWorkloads(t, cluster, { runMore: runScheduler });
  await client.create(resources.namespaces, namespaceOf('d'));
  const spec = { accessModes: [accessMode], resources: { requests: { storage: '1Mi' } } };
  await client.create(
    resources.persistentVolumeClaims,
    objectOf('v1', 'PersistentVolumeClaim', 'data', { spec }),
  );
  const status = { conditions: [{ type: 'Ready', status: 'True' }] };
  await client.create(resources.nodes, { apiVersion: 'v1', kind: 'Node', metadata: { name: 'n' } });
  const of: ResourceName = first.kind === 'Deployment' ? resources.deployments : resources.statefulSets;
  await client.create(of, first);
  const pods = async () => (await client.list({ ...resources.pods, namespace: 'd' })).items;
  const setStatus = (resource: ResourceName, { metadata }: Pick<ApiObject, 'metadata'>, status: object) =>
    client.patch(
      { ...refIn(resource, metadata), subresource: 'status' },
      { kind: 'merge', body: { status } },
    );
  /** Lets time pass. Returns the images of the pods that have not ended; `-` marks a deleted one. */
  const settle = async (seconds = 3, end = clock.now() + seconds * 1000): Promise<string> => {
    await setStatus(resources.nodes, { metadata: { name: 'n' } }, status);
    await until('time passes', () => clock.now() >= end);
    const living = (await pods()).filter((pod) => !hasEnded(pod));
    return living
      .map((pod) => `${imageOf(pod)}${pod.metadata.deletionTimestamp ? '-' : ''}`)
      .sort()
      .join(' ');
  };
  await until('the first pod exists', async () => (await pods()).length > 0);
  return {
    client,
    settle,
    pods,
    ref: refIn(of, first.metadata),
    events: async () =>
      (await client.list({ ...resources.events, namespace: 'd' })).items
        .map(({ message }) => message)
        .join('\n'),
    endDeleted: async () => {
      for (const { metadata } of await pods())
        if (metadata.deletionTimestamp)
          await client.remove(refIn(resources.pods, metadata), { graceSeconds: 0 });
    },
    finish: async (phase: string) => {
      for (const pod of await pods())
        if (imageOf(pod) === 'migrate' && !hasEnded(pod)) await setStatus(resources.pods, pod, { phase });
    },
  };
}

const restart = {
  kind: 'merge',
  body: { spec: { template: { metadata: { annotations: { 'kubectl.kubernetes.io/restartedAt': 'now' } } } } },
} as const;

t.test('a single writer ends before its successor starts, and its spec stays', async (t) => {
  const { client, ref, settle, endDeleted, pods } = await openTest(t, workload('Deployment', 'db:1'));
  await client.patch(ref, restart);
  t.equal(await settle(), 'db:1-', 'kubectl rollout restart');
  await endDeleted();
  t.equal(await settle(), 'db:1');
  t.equal(stringAt(await client.get(ref), 'spec', 'strategy', 'type'), 'RollingUpdate');
  await client.remove(refIn(resources.pods, (await pods())[0]!.metadata));
  t.equal(await settle(), 'db:1-', 'a deletion or eviction');
  await endDeleted();
  t.equal(await settle(), 'db:1');
});

t.test('a Deployment that shares its claim keeps its rolling update, and runs beside a Job', async (t) => {
  const cases = [
    [{ 'trivet/shares-claims': 'true' }, 'ReadWriteOnce'],
    [{}, 'ReadWriteMany'],
  ] as const;
  for (const [annotations, mode] of cases)
    await t.test(mode, async (t) => {
      const { client, ref, settle } = await openTest(t, workload('Deployment', 'db:1', annotations), mode);
      await client.patch(ref, restart);
      await client.create(resources.jobs, job());
      t.equal(await settle(), 'db:1 db:1 migrate');
    });
});

for (const kind of ['Deployment', 'StatefulSet'])
  t.test(
    `a ${kind} stays stopped through all attempts of a Job, and returns after its failure`,
    async (t) => {
      const { client, ref, settle, endDeleted, finish, events } = await openTest(t, workload(kind, 'db:1'));
      await client.create(resources.jobs, job());
      t.equal(await settle(), 'db:1-');
      await endDeleted();
      t.equal(await settle(), 'migrate');
      const reason = 'It waits until Job d/migrate has stopped writing to the PVC d/data.';
      t.match(await events(), reason);
      t.match(await events(), `It waits until ${kind} d/db has stopped writing`);
      if (kind === 'Deployment') t.match(JSON.stringify((await client.get(ref)).status), reason);
      await finish('Failed');
      t.equal(await settle(), '', 'between two attempts');
      t.equal(await settle(12), 'migrate');
      await finish('Failed');
      t.equal(await settle(), 'db:1');
    },
  );

t.test('routine work, and Jobs that need the writer, run beside it', async (t) => {
  const { client, settle } = await openTest(t, workload('Deployment', 'db:1'));
  const spec = { selector: labels, clusterIP: 'None' };
  await client.create(resources.services, objectOf('v1', 'Service', 'db', { spec }));
  const jobTemplate = { spec: job({}, {}, 'nightly').spec };
  await client.create(
    resources.cronJobs,
    objectOf('batch/v1', 'CronJob', 'nightly', {
      spec: { schedule: '* * * * *', concurrencyPolicy: 'Forbid', jobTemplate },
    }),
  );
  await client.create(resources.pods, objectOf('v1', 'Pod', 'debug', { spec: podSpec('debug') }));
  await client.create(resources.jobs, job(hook('post-install'), {}, 'post'));
  await client.create(resources.jobs, job(hook('pre-upgrade'), { args: ['pg_dump', '-h', 'db'] }, 'dump'));
  await client.create(
    resources.jobs,
    job({ annotations: { 'trivet/shares-claims': 'web,db' } }, {}, 'named'),
  );
  await settle(30);
  t.equal(await settle(35), 'db:1 debug dump named nightly post');
  await client.create(resources.jobs, job({}, { args: ['/usr/bin/db', 'migrate', 'sqlite:///db'] }));
  t.match(await settle(), 'db:1- ', 'the name of the Service alone is no call');
});

t.test('a Pod that is a hook is scheduled only after the writer has ended', async (t) => {
  const { client, settle, endDeleted, events } = await openTest(t, workload('Deployment', 'db:1'));
  const spec = { ...podSpec('migrate'), nodeName: '' };
  await client.create(resources.pods, objectOf('v1', 'Pod', 'migrate', { spec }, hook('pre-upgrade')));
  t.equal(await settle(), 'db:1- migrate');
  t.match(await events(), 'It waits until Deployment d/db has stopped writing');
  t.notMatch(await events(), 'nodes are available');
  await endDeleted();
  t.equal(await settle(15), 'migrate');
  t.match(await events(), 'nodes are available', 'only now does the scheduler look for a node');
});

async function beginHelmUpgrade(t: Test, kind: 'Deployment' | 'StatefulSet', image: string) {
  const annotations = { 'meta.helm.sh/release-name': 'shop', 'meta.helm.sh/release-namespace': 'd' };
  const test = await openTest(t, workload(kind, 'db:1', annotations));
  const { client, settle, endDeleted } = test;
  const [next, migrate] = [workload(kind, image, annotations), job(hook('pre-upgrade'))];
  /** Writes a revision as Helm does. */
  const store = async (version: number, status: string, wanted: ApiObject, more: object): Promise<void> => {
    const record = { name: 'shop', namespace: 'd', manifest: `---\n${JSON.stringify(wanted)}\n`, ...more };
    const data = { release: btoa(gzipSync(JSON.stringify(record)).toString('base64')) };
    const labels = { owner: 'helm', name: 'shop', version: String(version), status };
    const secret = objectOf('v1', 'Secret', `sh.helm.release.v1.shop.v${version}`, { data }, { labels });
    const ref = refIn(resources.secrets, secret.metadata);
    if ((await client.find(ref)) === null) await client.create(resources.secrets, secret);
    else await client.patch(ref, { kind: 'merge', body: secret });
  };
  const setStatus = (status: string, description = '') => {
    const run = { phase: status === 'failed' ? 'Failed' : 'Running', completed_at: '2030-01-01T00:00:00.5Z' };
    const hooks = [{ events: ['pre-upgrade'], last_run: run, manifest: JSON.stringify(migrate) }];
    return store(2, status, next, { hooks, info: { description } });
  };
  const rollBack = (version: number, status: string, time: string, description = 'Rollback to 1') =>
    store(version, status, workload(kind, 'db:1', annotations), {
      info: { description, last_deployed: `2030-01-01T${time}Z` },
    });
  await setStatus('pending-upgrade');
  await client.create(resources.jobs, migrate);
  await settle();
  await endDeleted();
  t.equal(await settle(), 'migrate');
  return { ...test, next, migrate, setStatus, rollBack };
}

t.test('only a person’s rollback starts the old program after Helm has given up on a hook', async (t) => {
  const { client, migrate, settle, finish, setStatus, rollBack } = await beginHelmUpgrade(
    t,
    'Deployment',
    'db:2',
  );
  await setStatus('failed', 'Upgrade "shop" failed: pre-upgrade hooks failed: timed out');
  await rollBack(3, 'pending-rollback', '00:00:02');
  await finish('Succeeded');
  t.equal(await settle(), '', 'while Helm waits for its rollback');
  await rollBack(3, 'failed', '00:00:02', 'Release "shop" failed: context deadline exceeded');
  t.equal(await settle(), '', 'after it has given up on that too');
  await rollBack(3, 'deployed', '00:00:02');
  await client.remove(refIn(resources.jobs, migrate.metadata), { propagation: 'Background' });
  t.equal(await settle(), '', 'after a rollback that did not wait, and without the Job');
  await rollBack(3, 'deployed', '00:05:00');
  t.equal(await settle(), 'db:1');
});

for (const cause of ['job migrate failed: BackoffLimitExceeded', 'status: Failed, message: Job Failed.'])
  t.test(`the old program starts after Helm has deleted a hook with "${cause}"`, async (t) => {
    const { client, migrate, settle, finish, setStatus, rollBack } = await beginHelmUpgrade(
      t,
      'Deployment',
      'db:2',
    );
    await finish('Failed');
    await client.remove(refIn(resources.jobs, migrate.metadata), { propagation: 'Background' });
    await setStatus('failed', `Upgrade "shop" failed: pre-upgrade hooks failed: ${cause}`);
    if (cause.startsWith('job')) await rollBack(3, 'pending-rollback', '00:00:02');
    t.equal(await settle(), 'db:1');
  });

t.test('the old program stays stopped after a hook that was too slow for Helm', async (t) => {
  const { settle, finish, setStatus } = await beginHelmUpgrade(t, 'Deployment', 'db:2');
  await setStatus('failed');
  await finish('Succeeded');
  t.equal(await settle(), '');
  await setStatus('deployed');
  t.equal(await settle(), 'db:1');
});

t.test('the old program starts after a hook of Helm whose Job has failed', async (t) => {
  const { settle, finish, setStatus } = await beginHelmUpgrade(t, 'Deployment', 'db:2');
  await finish('Failed');
  await settle(30);
  await finish('Failed');
  await settle(30);
  await setStatus('failed');
  t.equal(await settle(), 'db:1');
});

for (const [kind, image] of [
  ['Deployment', 'db:2'],
  ['StatefulSet', 'db:2'],
  ['Deployment', 'db:1'],
] as const)
  t.test(`after a hook of Helm, a ${kind} starts only with the program ${image}`, async (t) => {
    const { client, ref, settle, finish, next, migrate } = await beginHelmUpgrade(t, kind, image);
    await finish('Succeeded');
    await settle();
    await client.remove(refIn(resources.jobs, migrate.metadata), { propagation: 'Background' });
    t.equal(await settle(), image === 'db:1' ? 'db:1' : '', 'an unchanged workload lets "helm --wait" end');
    await client.patch(ref, { kind: 'merge', body: { spec: next.spec } });
    t.equal(await settle(), image);
  });

for (const kind of ['Deployment', 'StatefulSet'])
  t.test(`a stopped ${kind} gets no pod, not even of a new version`, async (t) => {
    const { client, ref, settle, endDeleted, pods } = await openTest(t, workload(kind, 'db:1'));
    const setStopped = (value: string | null) =>
      client.patch(ref, { kind: 'merge', body: { metadata: { labels: { 'trivet/stopped': value } } } });
    await setStopped('true');
    await client.patch(ref, { kind: 'merge', body: { spec: workload(kind, 'db:2').spec } });
    await client.remove(refIn(resources.pods, (await pods())[0]!.metadata));
    await endDeleted();
    t.equal(await settle(), '');
    await setStopped(null);
    t.equal(await settle(), 'db:2');
  });
