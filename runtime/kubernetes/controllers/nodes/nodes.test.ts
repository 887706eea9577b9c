import t from 'tap';
import { createLog } from '../../../base/logging/log.ts';
import { empty } from '../../../testing/empty.ts';
import type { ApiObject } from '../../api/objects/object-bytes.ts';
import { listAt } from '../../api/objects/read-path.ts';
import { resources } from '../../client/object-ref.ts';
import { namespaceOf, runControllers } from '../testing/open-cluster.ts';
import { clock, openVirtualCluster, until } from '../testing/virtual-time.ts';
import { type NodeObservation, newNode } from './node-object.ts';
import { apiPortOf, kubeletPortOf } from './node-ports.ts';
import { startNodeAgentApi } from './own-node.ts';
import { planNodeHealth } from './plan-node-health.ts';
import { planOwnNode } from './plan-own-node.ts';

const now = '2026-01-01T00:00:00Z';
const nowMilliseconds = Date.parse(now);
const gibibyte = 1024 ** 3;
const observation: NodeObservation = {
  name: 'pi-1',
  memberId: 'id-1',
  addresses: ['192.0.2.1'],
  kubeletVersion: 'v1.32.3',
  architecture: 'arm64',
  osImage: 'Trivet 1',
  kernelVersion: '6.12',
  machineId: 'm',
  bootId: 'b',
  containerRuntime: '',
  port: 6443,
  failureDomain: 'shed',
  capacity: { cpus: 4, memoryBytes: 4 * gibibyte, storageBytes: 32 * gibibyte, pods: 110 },
  conditions: [
    { type: 'Ready', holds: true, reason: 'KubeletReady', message: 'kubelet is posting ready status' },
    { type: 'MemoryPressure', holds: false, reason: 'KubeletHasSufficientMemory', message: 'enough' },
    { type: 'DiskPressure', holds: false, reason: 'KubeletHasNoDiskPressure', message: 'none' },
    { type: 'PIDPressure', holds: false, reason: 'KubeletHasSufficientPID', message: 'enough' },
  ],
};
const unready: NodeObservation = {
  ...observation,
  conditions: observation.conditions.map((one) => (one.type === 'Ready' ? { ...one, holds: false } : one)),
};
const member = { id: 'id-1', isOnline: true };

t.test('newNode returns the Node object of a machine, tainted if the machine is not ready', async (t) => {
  t.match(newNode(observation, now), {
    metadata: { labels: { 'kubernetes.io/arch': 'arm64', 'topology.kubernetes.io/zone': 'shed' } },
    spec: empty,
    status: {
      addresses: [
        { type: 'InternalIP', address: /^192\.0\.2\.1$/ },
        { type: 'Hostname', address: 'pi-1' },
      ],
      capacity: { cpu: /^4$/, memory: '4194304Ki', 'ephemeral-storage': '33554432Ki', pods: /^110$/ },
      nodeInfo: { kernelVersion: /^6\.12$/, operatingSystem: 'linux' },
    },
  });
  t.match(newNode(unready, now), { spec: { taints: [{ effect: 'NoSchedule' }] } });
});

t.test('planOwnNode writes changes at once, and an unchanged status every five minutes', async (t) => {
  const node = newNode(observation, now);
  const plan = (of: NodeObservation, at: number) =>
    planOwnNode({ observation: of, node, nowMilliseconds: at, now: 'later' });
  t.same(plan(observation, nowMilliseconds + 299_000), []);
  t.match(plan(observation, nowMilliseconds + 301_000), [{ ref: { subresource: 'status' } }]);
  const [changed, ...others] = plan(unready, nowMilliseconds + 10_000);
  t.same(others, []);
  const conditions = listAt(changed, 'patch', 'body', 'status', 'conditions');
  t.match(conditions, [
    { type: /^Ready$/, status: 'False', lastTransitionTime: 'later' },
    { type: 'MemoryPressure', status: 'False', lastTransitionTime: now, lastHeartbeatTime: 'later' },
  ]);
  t.match(plan({ ...observation, failureDomain: 'barn' }, nowMilliseconds), [
    { kind: 'patch', patch: { body: { metadata: { labels: { 'topology.kubernetes.io/zone': 'barn' } } } } },
  ]);
});

t.test(
  'planNodeHealth sets the conditions of offline nodes to Unknown, and deletes Nodes of former members',
  async (t) => {
    const node = newNode(observation, now);
    const unknown = [
      {
        ref: { subresource: 'status' },
        patch: { body: { status: { conditions: [{ status: 'Unknown' }] } } },
      },
    ];
    for (const [name, observed, expected] of [
      ['the member is online', { member, silentMilliseconds: 100_000 }, []],
      ['the member is offline', { member: { ...member, isOnline: false }, silentMilliseconds: 0 }, unknown],
      [
        'the members are unknown, and the node was silent for over twelve minutes',
        { member: 'unknown', silentMilliseconds: 721_000 },
        unknown,
      ],
      [
        'the members are unknown, and the node was silent for less than twelve minutes',
        { member: 'unknown', silentMilliseconds: 719_000 },
        [],
      ],
      ['the member has left the cluster', { member: 'none', silentMilliseconds: 0 }, [{ kind: 'remove' }]],
      [
        'another member has the name of the Node',
        { member: { ...member, id: 'id-2' }, silentMilliseconds: 0 },
        [{ kind: 'remove' }],
      ],
    ] as const) {
      t.match(planNodeHealth({ node, now, ...observed }), expected, name);
    }
    const foreign = { ...node, metadata: { name: 'pi-1' } };
    t.same(
      planNodeHealth({ node: foreign, now, member: 'none', silentMilliseconds: 0 }),
      [],
      'a Node that Trivet did not create is not deleted',
    );
  },
);

t.test('planNodeHealth keeps new pods away from a member whose protocol is too old', async (t) => {
  const node = {
    ...newNode(observation, now),
    spec: {},
    status: { conditions: [{ type: 'Ready', status: 'True' }] },
  };
  const [write] = planNodeHealth({
    node,
    now,
    member: { ...member, isOutdated: true },
    silentMilliseconds: 0,
  });
  t.same(listAt(write, 'patch', 'body', 'spec', 'taints'), [
    { key: 'node.kubernetes.io/not-ready', effect: 'NoSchedule' },
  ]);
});

t.test('planNodeHealth taints a node by its conditions, and keeps all other taints', async (t) => {
  const other = { key: 'example.com/own', effect: 'NoSchedule' };
  const withState = (status: string, taints: readonly object[], more: object = {}): ApiObject => {
    const conditions = [
      { type: 'Ready', status },
      { type: 'DiskPressure', status: 'True' },
    ];
    return { ...newNode(observation, now), spec: { taints, ...more }, status: { conditions } };
  };
  const plan = (node: ApiObject) => {
    const [write] = planNodeHealth({ node, now, member, silentMilliseconds: 0 });
    const taints = listAt(write, 'patch', 'body', 'spec', 'taints') as readonly {
      key: string;
      effect: string;
    }[];
    return taints.map(({ key, effect }) => `${key.replace('node.kubernetes.io/', '')} ${effect}`);
  };
  t.same(plan(withState('False', [other])), [
    'example.com/own NoSchedule',
    'not-ready NoSchedule',
    'disk-pressure NoSchedule',
    'not-ready NoExecute',
  ]);
  const notReady = { key: 'node.kubernetes.io/not-ready', effect: 'NoExecute' };
  t.same(plan(withState('Unknown', [notReady, other], { unschedulable: true })), [
    'example.com/own NoSchedule',
    'unreachable NoSchedule',
    'disk-pressure NoSchedule',
    'unschedulable NoSchedule',
    'unreachable NoExecute',
  ]);
  t.same(plan(withState('True', [notReady])), ['disk-pressure NoSchedule']);
});

t.test(
  'a Node gets a taint while its member is offline, and is deleted when the member has left the cluster',
  async (t) => {
    const cluster = await openVirtualCluster(t);
    const { client } = cluster;
    let isOnline = true;
    let hasLeft = false;
    const members = () => (hasLeft ? [] : [{ id: 'id-1', name: 'pi-1', isOnline }]);
    const { warnings } = runControllers(t, cluster, { members });
    const agent = startNodeAgentApi({
      clock,
      server: cluster.server,
      log: createLog(() => {}),
      observe: () => observation,
    });
    const ref = { ...resources.nodes, namespace: '', name: 'pi-1' };
    const node = await until('the Node exists', () => client.find(ref));
    const leaseRef = { ...resources.leases, namespace: 'kube-node-lease', name: 'pi-1' };
    const lease = await until('the Node has a lease', () => client.find(leaseRef));
    t.match(lease, {
      metadata: { ownerReferences: [{ uid: node.metadata.uid }] },
      spec: { holderIdentity: 'pi-1', leaseDurationSeconds: 720 },
    });
    await agent.stop();
    isOnline = false;
    const taints = async (): Promise<string> =>
      JSON.stringify(listAt(await client.get(ref), 'spec', 'taints'));
    await until('the Node of the offline member has the taint "unreachable"', async () =>
      (await taints()).includes('unreachable'),
    );
    isOnline = true;
    const again = startNodeAgentApi({
      clock,
      server: cluster.server,
      log: createLog(() => {}),
      observe: () => observation,
    });
    await until('the Node has no taints', async () => (await taints()) === '[]');
    await again.stop();
    hasLeft = true;
    await until('the node is deleted', async () => (await client.find(ref)) === null);
    await until('the lease of the Node is deleted', async () => (await client.find(leaseRef)) === null);
    t.same(warnings, []);
  },
);

t.test(
  'a machine registers its Node a second after it has become a member, and soon reports that it is ready',
  async (t) => {
    const cluster = await openVirtualCluster(t);
    const [condition] = observation.conditions;
    const of = (holds: boolean) => ({
      ...observation,
      conditions: [{ ...condition!, type: 'Ready' as const, holds }],
    });
    let now: NodeObservation | null = null;
    const agent = startNodeAgentApi({
      clock,
      server: cluster.server,
      log: createLog(() => {}),
      observe: () => now,
    });
    t.teardown(() => agent.stop());
    const ref = { ...resources.nodes, namespace: '', name: 'pi-1' };
    t.equal(await cluster.client.find(ref), null);
    now = of(false);
    await until('the Node exists', () => cluster.client.find(ref), 5);
    now = of(true);
    const isReady = async () =>
      JSON.stringify((await cluster.client.get(ref)).status).includes('"status":"True"');
    await until('the Node is ready', isReady, 5);
  },
);

t.test('a node applies changes of its settings and devices, and keeps the changes of others', async (t) => {
  const { server, client } = await openVirtualCluster(t);
  await client.create(resources.namespaces, namespaceOf('kube-node-lease'));
  const ref = { ...resources.nodes, namespace: '', name: 'pi-1' };
  const report = async (more: Partial<NodeObservation>): Promise<ApiObject> => {
    // `stop` waits for the first report.
    await startNodeAgentApi({
      clock,
      server,
      log: createLog(() => {}),
      observe: () => ({ ...observation, ...more }),
    }).stop();
    return await client.get(ref);
  };
  const taint = (key: string) => ({ key, effect: 'NoSchedule' });
  const first = await report({
    marks: { labels: { room: 'a', old: 'x' }, taints: ['start', 'old'].map(taint) },
  });
  t.match(first, { metadata: { labels: { room: /^a$/ } }, spec: { taints: ['start', 'old'].map(taint) } });
  await client.patch(ref, { kind: 'merge', body: { spec: { taints: ['old', 'admin'].map(taint) } } });
  const status = { capacity: { 'example.com/dongle': '4', 'hugepages-2Mi': '2Mi' } };
  await client.patch({ ...ref, subresource: 'status' }, { kind: 'merge', body: { status } });
  const changed = {
    marks: { labels: { room: 'b' }, taints: ['start', 'new'].map(taint) },
    devices: { 'example.com/tun': { capacity: 1000, allocatable: 7 } },
  };
  const second = await report(changed);
  t.same([second.metadata.labels?.room, second.metadata.labels?.old], ['b', undefined]);
  t.same(listAt(second, 'spec', 'taints'), ['admin', 'new'].map(taint));
  t.has(second.status, {
    capacity: { 'example.com/tun': '1k' },
    allocatable: { 'example.com/tun': '7', 'example.com/dongle': '4' },
  });
  t.notMatch(JSON.stringify(second.status), 'hugepages');
  t.same(
    planOwnNode({
      observation: { ...observation, ...changed },
      node: second,
      nowMilliseconds: clock.wallNow(),
      now,
    }),
    [],
  );
});

t.test('planOwnNode keeps a Node ready while its agent resumes, but not after a reboot', async (t) => {
  const observed = { node: newNode(observation, now), isResuming: true, nowMilliseconds, now };
  t.same(planOwnNode({ ...observed, observation: unready }), []);
  t.equal(planOwnNode({ ...observed, observation: { ...unready, bootId: 'next' } }).length, 1);
});

t.test('a Node names the port for metrics, and the port of the API', async (t) => {
  const { client, server } = await openVirtualCluster(t);
  let metricsPort: number | null = 10_250;
  const agent = startNodeAgentApi({
    clock,
    server,
    log: createLog(() => {}),
    observe: () => ({ ...observation, metricsPort }),
  });
  t.teardown(() => agent.stop());
  const ports = async () => {
    await clock.advance(25_000);
    const node = await client.get({ ...resources.nodes, namespace: '', name: 'pi-1' });
    return [kubeletPortOf(node), apiPortOf(node)];
  };
  t.same(await ports(), [10_250, 6443]);
  metricsPort = null;
  t.same(await ports(), [6443, 6443]);
});
