/** Kubernetes' conformance tests of ReplicationControllers and ReplicaSets (apps/rc, apps/replica_set). */
import t from 'tap';
import { labels, pod } from '../testing/objects.ts';
import type { Json } from '../testing/open-cluster.ts';
import { type Clients, openWorkloads } from '../testing/open-workloads.ts';
import type { TypedClient } from '../testing/typed-client.ts';
import {
  conditionOf,
  controllerOf,
  imageOf,
  isObserved,
  isReady,
  nameOf,
  replicationController,
  selector,
  setSpec,
  testCollection,
  testScale,
  testStatus,
  unique,
  untilReady,
  workload,
} from '../testing/workload-steps.ts';

const { test } = await openWorkloads(t);

async function adoptOrphan({ pods }: Clients, owners: TypedClient, object: Json): Promise<Json> {
  await pods.create(pod('orphan', {}, {}, { labels }));
  await pods.until('orphan', isReady);
  const owner = await owners.create(object);
  await pods.until('orphan', (one) => controllerOf(one)?.uid === owner.metadata.uid);
  return owner;
}

async function releasePod({ pods }: Clients): Promise<void> {
  const [first] = await pods.untilList((all) => all.length === 1, selector);
  await pods.update(nameOf(first), ({ metadata }) => Object.assign(metadata, { labels: { app: 'other' } }));
  await pods.until(nameOf(first), (one) => controllerOf(one) === undefined);
}

await test('ReplicationController should adopt matching pods on creation', async (_, api) => {
  await adoptOrphan(api, api.controllers, replicationController('rc', 1));
});

await test('ReplicationController should release no longer matching pods', async (_, api) => {
  await api.controllers.create(replicationController('rc', 1));
  await releasePod(api);
});

await test('ReplicationController should surface a failure condition on a common issue like exceeded quota', async (t, {
  controllers,
  quotas,
}) => {
  await quotas.create({ metadata: { name: 'two' }, spec: { hard: { pods: '2' } } });
  await quotas.until('two', ({ status }) => status.hard.pods === '2');
  await controllers.create(replicationController('rc', 3));
  const failed = await controllers.until('rc', (rc) => isObserved(rc) && conditionOf(rc, 'ReplicaFailure'));
  t.match(conditionOf(failed, 'ReplicaFailure'), { status: 'True', reason: 'FailedCreate' });
  await setSpec(controllers, 'rc', { replicas: 2 });
  await controllers.until('rc', (rc) => isObserved(rc) && !conditionOf(rc, 'ReplicaFailure'));
});

await test('ReplicationController should get and update a ReplicationController scale', async (t, {
  controllers,
}) => {
  await controllers.create(workload('rc', { replicas: 1, selector: undefined }));
  await controllers.until('rc', ({ status }) => status.replicas === 1);
  const scale = await controllers.get('rc/scale');
  t.equal(scale.status.replicas, 1);
  const metadata = { ...scale.metadata, resourceVersion: '' };
  await controllers.put('rc/scale', { ...scale, metadata, spec: { replicas: 2 } });
  await controllers.until('rc', ({ status }) => status.replicas === 2);
});

await test('ReplicationController should test the lifecycle of a ReplicationController', async (t, {
  controllers,
  namespace,
}) => {
  const chosen = `unique=${namespace}`;
  const watch = await controllers.follow(chosen);
  const ready = (count: number) =>
    watch.next('MODIFIED', ({ status }) => status.replicas === count && status.readyReplicas === count);
  await controllers.create(unique(replicationController('rc', 1), namespace));
  await watch.next('ADDED');
  await ready(1);
  const mark = { metadata: { labels: { mark: 'patched' } } };
  t.match(await controllers.patch('rc', { ...mark, spec: {}, status: { replicas: 0 } }), mark);
  await watch.next('MODIFIED', ({ metadata }) => metadata.labels.mark);
  const unready = await controllers.patch('rc/status', {
    status: { readyReplicas: 0, availableReplicas: 0 },
  });
  t.notOk(unready.status.readyReplicas);
  await watch.next('MODIFIED', ({ status }) => !status.readyReplicas);
  await ready(1);
  t.equal((await controllers.get('rc/status')).status.replicas, 1);
  await controllers.patch('rc/scale', { spec: { replicas: 2 }, status: { replicas: 0 } });
  await watch.next('MODIFIED', ({ spec }) => spec.replicas === 2);
  await ready(2);
  const found = await controllers.get('rc');
  t.match(found, mark);
  await controllers.put('rc/status', {
    ...found,
    status: { ...found.status, readyReplicas: 1, availableReplicas: 1 },
  });
  await watch.next('MODIFIED', ({ status }) => status.readyReplicas === 1);
  t.match(await controllers.listAll(chosen), [mark]);
  await controllers.removeAll(chosen);
  await watch.next('DELETED');
});

await test('ReplicaSet should adopt matching pods on creation and release no longer matching pods', async (_, api) => {
  await adoptOrphan(api, api.replicaSets, workload('rs', { replicas: 1 }));
  await releasePod(api);
});

await test('ReplicaSet Replicaset should have a working scale subresource', async (t, { replicaSets }) => {
  await replicaSets.create(workload('rs', { replicas: 1 }));
  await replicaSets.until('rs', (set) => isObserved(set) && set.status.availableReplicas === 1);
  await testScale(t, replicaSets, 'rs');
});

await test('ReplicaSet Replace and Patch tests', async (t, { replicaSets, pods }) => {
  const watch = await replicaSets.follow('mark=patched');
  await replicaSets.create(workload('rs', { replicas: 1 }));
  await untilReady(pods, 1);
  await setSpec(replicaSets, 'rs', { replicas: 2 });
  const template = {
    spec: { terminationGracePeriodSeconds: 0, containers: [{ name: 'added', image: 'second' }] },
  };
  await replicaSets.patch('rs', {
    metadata: { labels: { mark: 'patched' } },
    spec: { replicas: 3, template },
  });
  const set = await watch.next(
    'MODIFIED',
    ({ status }) => status.readyReplicas === 3 && status.availableReplicas === 3,
  );
  t.equal(imageOf(set), 'second', 'the added container comes first');
  t.equal(set.spec.template.spec.terminationGracePeriodSeconds, 0);
});

await test('ReplicaSet should list and delete a collection of ReplicaSets', async (t, {
  replicaSets,
  pods,
  namespace,
}) => {
  await replicaSets.create(unique(workload('rs', { replicas: 3 }), namespace));
  await untilReady(pods, 3);
  await replicaSets.get('rs');
  await testCollection(t, replicaSets, `unique=${namespace}`);
});

await test('ReplicaSet should validate Replicaset Status endpoints', async (t, { replicaSets, pods }) => {
  const watch = await replicaSets.follow(selector);
  await replicaSets.create(workload('rs', { replicas: 1 }));
  await untilReady(pods, 1);
  await testStatus(t, replicaSets, 'rs', watch);
});
