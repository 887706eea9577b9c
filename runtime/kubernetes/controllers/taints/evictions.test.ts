import t, { type Test } from 'tap';
import { isSet, listAt, stringAt } from '../../api/objects/read-path.ts';
import { isReady } from '../../client/machinery/pod-state.ts';
import { resources } from '../../client/object-ref.ts';
import { markReady } from '../testing/fake-nodes.ts';
import { namespaceOf, runControllers, runWorkloads } from '../testing/open-cluster.ts';
import { clock, openVirtualCluster, until } from '../testing/virtual-time.ts';

t.setTimeout(600_000);

/** Starts the controllers, with the ready nodes `n` and `other`. The test changes the member `n`. */
async function startSite(t: Test) {
  const cluster = await openVirtualCluster(t);
  const { client } = cluster;
  const member = { id: 'm', name: 'n', isOnline: true, isRestarting: false };
  const members = () => [member, { id: 'o', name: 'other', isOnline: true }];
  runControllers(t, cluster, { members });
  runWorkloads(t, cluster, { members });
  await until('kube-system exists', () =>
    client.find({ ...resources.namespaces, namespace: '', name: 'kube-system' }),
  );
  await client.create(resources.namespaces, namespaceOf('d'));
  const status = { conditions: [{ type: 'Ready', status: 'True' }] };
  for (const name of ['n', 'other'])
    await client.create(resources.nodes, {
      kind: 'Node',
      apiVersion: 'v1',
      metadata: { name, labels: { name } },
      status,
    });
  const pods = async () => (await client.list({ ...resources.pods, namespace: 'd' })).items;
  /** Starts a ReplicaSet with one ready pod on `n`. */
  const run = async (app: string, more: object = {}): Promise<void> => {
    const tolerations = [
      {
        key: 'node.kubernetes.io/unreachable',
        operator: 'Exists',
        effect: 'NoExecute',
        tolerationSeconds: 60,
      },
    ];
    const spec = { containers: [{ name: 'c', image: 'i' }], tolerations, ...more };
    const metadata = { name: app, namespace: 'd', labels: { app } };
    const pod = { kind: 'Pod', apiVersion: 'v1', metadata, spec: { ...spec, nodeName: 'n' } };
    await markReady(client, await client.create(resources.pods, pod), '10.42.0.1');
    await client.create(resources.replicaSets, {
      kind: 'ReplicaSet',
      apiVersion: 'apps/v1',
      metadata: { name: app, namespace: 'd' },
      spec: {
        replicas: 1,
        selector: { matchLabels: { app } },
        template: { metadata: { labels: { app } }, spec },
      },
    });
    await until('the pod is adopted', async () =>
      (await pods()).every(({ metadata }) => isSet(metadata, 'ownerReferences')),
    );
  };
  const evicted = async () =>
    (await pods())
      .filter(({ metadata }) => isSet(metadata, 'deletionTimestamp'))
      .map(({ metadata }) => metadata.labels?.app);
  return { client, member, pods, run, evicted };
}

const node = { ...resources.nodes, namespace: '', name: 'n' };

t.test('a pod of a dead machine is replaced after its toleration, if another node can run it', async (t) => {
  const { client, member, pods, run, evicted } = await startSite(t);
  const [accessModes, size] = [['ReadWriteOnce'], { storage: '1Mi' }];
  const nodeSelectorTerms = [{ matchExpressions: [{ key: 'name', operator: 'In', values: ['n'] }] }];
  await client.create(resources.persistentVolumes, {
    kind: 'PersistentVolume',
    apiVersion: 'v1',
    metadata: { name: 'data' },
    spec: {
      accessModes,
      capacity: size,
      local: { path: '/data' },
      nodeAffinity: { required: { nodeSelectorTerms } },
    },
  });
  await client.create(resources.persistentVolumeClaims, {
    kind: 'PersistentVolumeClaim',
    apiVersion: 'v1',
    metadata: { name: 'data', namespace: 'd' },
    spec: { accessModes, resources: { requests: size }, volumeName: 'data' },
  });
  await run('claim', { volumes: [{ name: 'data', persistentVolumeClaim: { claimName: 'data' } }] });
  await run('named', { nodeName: 'n' });
  await run('selector', { nodeSelector: { name: 'n' } });
  await run('web');
  member.isOnline = false;
  const beganMilliseconds = clock.now();
  await until('no pod is ready', async () => !(await pods()).some(isReady));
  await until('there is another pod', async () => (await pods()).length > 4, 120);
  t.ok(clock.now() - beganMilliseconds >= 60_000);
  t.same(await evicted(), ['web']);

  await client.patch(node, {
    kind: 'json',
    body: [{ op: 'add', path: '/spec/taints/-', value: { key: 'repair', effect: 'NoExecute' } }],
  });
  await t.resolves(
    until('a taint of the user evicts any pod', async () => (await evicted()).includes('claim')),
  );
});

t.test('the pods of a restarting agent stay ready, and its node gets no new pods', async (t) => {
  const { client, member, pods, run } = await startSite(t);
  await run('web');
  Object.assign(member, { isOnline: false, isRestarting: true });
  const effects = async () =>
    listAt(await client.get(node), 'spec', 'taints').map((one) => stringAt(one, 'effect'));
  await until('the node has a taint', async () => (await effects()).length > 0);
  await clock.advance(70_000);
  t.same(await effects(), ['NoSchedule']);
  t.same((await pods()).map(isReady), [true]);
});

t.test('a machine that has returned gets five minutes to become ready', async (t) => {
  const { member, pods, run, evicted } = await startSite(t);
  await run('web');
  member.isOnline = false;
  await until('the pod is not ready', async () => !(await pods()).some(isReady));
  member.isOnline = true;
  const beganMilliseconds = clock.now();
  await until('the pod is evicted', async () => (await evicted()).length > 0, 600);
  t.ok(clock.now() - beganMilliseconds >= 300_000);
});

t.test('after the shutdown of a site, a pod waits five minutes for its machine', async (t) => {
  const { client, member, run, evicted } = await startSite(t);
  await run('web');
  const body = { metadata: { annotations: { 'trivet/switched-off': 'true' } } };
  await client.patch(node, { kind: 'merge', body });
  member.isOnline = false;
  const beganMilliseconds = clock.now();
  await until('the pod is evicted', async () => (await evicted()).length > 0, 400);
  t.ok(clock.now() - beganMilliseconds >= 300_000);
});
