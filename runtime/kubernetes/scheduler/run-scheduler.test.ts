import t from 'tap';
import { until } from '../../testing/until.ts';
import { listAt, stringAt } from '../api/objects/read-path.ts';
import { ApiError } from '../api/status.ts';
import type { ApiClient } from '../client/api-client.ts';
import { resources } from '../client/object-ref.ts';
import { localClass } from '../controllers/volumes/local-class.ts';
import { testNode, testPod } from './testing/objects.ts';
import { openScheduler } from './testing/open-scheduler.ts';

const pods = { ...resources.pods, namespace: 'd' };

async function nodeOf(client: ApiClient, name: string): Promise<string> {
  return stringAt(await client.get({ ...pods, name }), 'spec', 'nodeName');
}

function scheduled(client: ApiClient, name: string): Promise<string> {
  return until(`${name} has a node`, async () => (await nodeOf(client, name)) || null);
}

/** Resolves with the message of the pod's condition. */
function waitingMessage(client: ApiClient, name: string): Promise<string> {
  return until(`${name} has the condition PodScheduled`, async () => {
    const conditions = listAt(await client.get({ ...pods, name }), 'status', 'conditions');
    const found = conditions.find((one) => stringAt(one, 'reason') === 'Unschedulable');
    return stringAt(found, 'message') || null;
  });
}

t.test('runScheduler binds three replicas to three machines', async (t) => {
  const { client, faults, warnings } = await openScheduler(t);
  for (const name of ['n1', 'n2', 'n3']) await client.create(resources.nodes, testNode(name));
  const owner = { apiVersion: 'apps/v1', kind: 'ReplicaSet', name: 'web', uid: 'uid-web', controller: true };
  const names = ['a', 'b', 'c'];
  for (const name of names)
    await client.create(resources.pods, testPod(name, { metadata: { ownerReferences: [owner] } }));
  const chosen = await Promise.all(names.map((name) => scheduled(client, name)));
  t.same(chosen.toSorted(), ['n1', 'n2', 'n3']);
  const events = await until('each pod has an event', async () => {
    const { items } = await client.list({ ...resources.events, namespace: 'd' });
    return items.length === names.length && items;
  });
  t.same(events.map(({ reason, message }) => `${reason}: ${message}`).sort(), [
    `Scheduled: Successfully assigned d/a to ${chosen[0]}`,
    `Scheduled: Successfully assigned d/b to ${chosen[1]}`,
    `Scheduled: Successfully assigned d/c to ${chosen[2]}`,
  ]);
  t.same([faults, warnings], [[], []]);
});

t.test('runScheduler ignores deleted pods, gated pods and pods of other schedulers', async (t) => {
  const { client, faults, warnings } = await openScheduler(t);
  const finalizers = ['example.com/wait'];
  await client.create(resources.pods, testPod('deleted', { metadata: { finalizers } }));
  t.equal(await waitingMessage(client, 'deleted'), 'no nodes available to schedule pods');
  t.has((await client.get({ ...pods, name: 'deleted' })).status, { conditions: [{ observedGeneration: 1 }] });
  await client.remove({ ...pods, name: 'deleted' });
  await client.create(resources.nodes, testNode('n1'));
  await client.create(resources.pods, testPod('other', { spec: { schedulerName: 'mine' } }));
  const schedulingGates = [{ name: 'example.com/wait' }];
  await client.create(resources.pods, testPod('gated', { spec: { schedulingGates } }));
  const empty = { affinity: null, initContainers: null, nodeSelector: null, tolerations: null };
  await client.create(resources.pods, testPod('last', { spec: empty }));
  await scheduled(client, 'last');
  t.same([await nodeOf(client, 'other'), await nodeOf(client, 'gated')], ['', '']);
  const body = { spec: { schedulingGates: null } };
  await client.patch({ ...pods, name: 'gated' }, { kind: 'merge', body });
  t.equal(await scheduled(client, 'gated'), 'n1');
  t.equal(await nodeOf(client, 'deleted'), '');
  t.same([faults, warnings], [[], []]);
});

t.test('runScheduler says why a pod fits nowhere, and binds it when there is room', async (t) => {
  const { client, faults, warnings } = await openScheduler(t);
  await client.create(resources.nodes, testNode('n1', { allocatable: { cpu: '1' } }));
  await client.create(resources.nodes, testNode('n2', { spec: { unschedulable: true } }));
  await client.create(resources.pods, testPod('big', { requests: { cpu: '2' } }));
  const message = [
    '0/2 nodes are available: 1 Insufficient cpu, 1 node(s) were unschedulable.',
    'preemption: 0/2 nodes are available: 1 No preemption victims found for incoming pod, 1 Preemption is not helpful for scheduling.',
  ].join(' ');
  t.equal(await waitingMessage(client, 'big'), message);
  const { items } = await client.list({ ...resources.events, namespace: 'd' });
  t.match(items, [
    { type: 'Warning', reason: 'FailedScheduling', message, involvedObject: { kind: 'Pod', name: 'big' } },
  ]);
  await client.create(resources.nodes, testNode('n3'));
  t.equal(await scheduled(client, 'big'), 'n3', 'the pod is bound after a large node was added');
  await client.create(resources.pods, testPod('next', { requests: { cpu: '3' } }));
  await waitingMessage(client, 'next');
  await client.remove({ ...pods, name: 'big' }, { graceSeconds: 0 });
  t.equal(await scheduled(client, 'next'), 'n3', 'the pod is bound after another pod was deleted');
  t.same([faults, warnings], [[], []]);
});

t.test('runScheduler tries a failed binding again', async (t) => {
  let failures = 0;
  const { client, warnings } = await openScheduler(t, (server) => ({
    handleAs: async (user, request) => {
      if (!request.path.endsWith('/binding') || failures > 0) return await server.handleAs(user, request);
      failures += 1;
      throw new ApiError('ServiceUnavailable', 'the cluster has no quorum');
    },
  }));
  await client.create(resources.nodes, testNode('n1'));
  // The second attempt succeeds only if the first attempt has released the CPUs.
  await client.create(resources.pods, testPod('a', { requests: { cpu: '4' } }));
  t.equal(await scheduled(client, 'a'), 'n1');
  t.equal(failures, 1);
  t.same(warnings, []);
});

t.test('runScheduler removes a pod with a lower priority, and keeps the room for the new one', async (t) => {
  const { client, faults, warnings } = await openScheduler(t);
  await client.create(resources.nodes, testNode('n1', { allocatable: { cpu: '2' } }));
  const half = { requests: { cpu: '1' } };
  await client.create(resources.pods, testPod('low', { ...half, spec: { priority: -5 } }));
  await client.create(resources.pods, testPod('middle', { ...half, spec: { priority: 5 } }));
  for (const name of ['low', 'middle']) t.equal(await scheduled(client, name), 'n1');
  const never = { priority: 10, preemptionPolicy: 'Never' };
  await client.create(resources.pods, testPod('polite', { ...half, spec: never }));
  t.match(await waitingMessage(client, 'polite'), /not eligible due to preemptionPolicy=Never\.$/);
  await client.remove({ ...pods, name: 'polite' }, { graceSeconds: 0 });
  await client.create(resources.pods, testPod('high', { ...half, spec: { priority: 10 } }));
  const victim = await until('the pod with the lowest priority is deleted', async () => {
    const found = await client.get({ ...pods, name: 'low' });
    return found.metadata.deletionTimestamp !== undefined && found;
  });
  t.match(victim, {
    status: { conditions: [{ type: 'DisruptionTarget', reason: 'PreemptionByScheduler' }] },
  });
  t.match(await client.get({ ...pods, name: 'high' }), { status: { nominatedNodeName: 'n1' } });
  // This pod would fit into the room that the victim leaves, but the room is reserved for `high`.
  await client.create(resources.pods, testPod('thief', half));
  await waitingMessage(client, 'thief');
  await client.remove({ ...pods, name: 'low' }, { graceSeconds: 0 });
  t.equal(await scheduled(client, 'high'), 'n1');
  t.equal(await nodeOf(client, 'thief'), '');
  t.notOk((await client.get({ ...pods, name: 'middle' })).metadata.deletionTimestamp);
  const { items } = await client.list({ ...resources.events, namespace: 'd' });
  t.match(
    items.find(({ reason }) => reason === 'Preempted'),
    { involvedObject: { name: 'low' }, message: /^Preempted by pod \S+ on node n1$/ },
  );
  t.same([faults, warnings], [[], []]);
});

t.test('runScheduler applies changed profiles to the pods that wait', async (t) => {
  const { client, faults, warnings, setProfiles } = await openScheduler(t);
  await client.create(resources.nodes, testNode('n1'));
  const large = { requests: { cpu: '5' }, spec: { schedulerName: 'mine' } };
  await client.create(resources.pods, testPod('large', large));
  const disabled = (name: 'DefaultPreemption' | 'NodeResourcesFit') => ({
    multiPoint: { disabled: [{ name }] },
  });
  setProfiles([{ schedulerName: 'mine', plugins: disabled('DefaultPreemption') }]);
  t.equal(await waitingMessage(client, 'large'), '0/1 nodes are available: 1 Insufficient cpu.');
  const { items } = await client.list({ ...resources.events, namespace: 'd' });
  t.match(items, [{ reason: 'FailedScheduling', source: { component: 'mine' } }]);
  setProfiles([{ schedulerName: 'mine', plugins: disabled('NodeResourcesFit') }]);
  await client.create(resources.pods, testPod('usual', { requests: {} }));
  t.equal(await scheduled(client, 'usual'), 'n1', 'the default profile stays');
  t.equal(await scheduled(client, 'large'), 'n1');
  t.same([faults, warnings], [[], []]);
});

t.test('runScheduler says that a local volume ties a pod to its node', async (t) => {
  const { client } = await openScheduler(t);
  await client.create(resources.nodes, testNode('n1'));
  await client.create(resources.storageClasses, localClass);
  await client.create(resources.persistentVolumeClaims, {
    kind: 'PersistentVolumeClaim',
    apiVersion: 'v1',
    metadata: { name: 'data', namespace: 'd' },
    spec: {
      accessModes: ['ReadWriteOnce'],
      resources: { requests: { storage: '1Gi' } },
      storageClassName: 'local',
    },
  });
  const spec = { volumes: [{ name: 'v', persistentVolumeClaim: { claimName: 'data' } }] };
  for (const [name, cpu] of [
    ['running', '1'],
    ['waiting', '9'],
  ] as const) {
    await client.create(resources.pods, testPod(name, { spec, requests: { cpu } }));
    const event = await until(`${name} has the event`, async () => {
      const { items } = await client.list({ ...resources.events, namespace: 'd' });
      return items.find(
        (one) => one.reason === 'LocalVolume' && stringAt(one, 'involvedObject', 'name') === name,
      );
    });
    t.match(event.message, /^The data of the PVC "data" is on the node n1\. The pod runs only there/);
  }
});
