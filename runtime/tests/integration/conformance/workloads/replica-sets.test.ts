/** Kubernetes' conformance tests of ReplicationControllers and ReplicaSets (apps/rc, apps/replica_set). */
import t, { type Test } from 'tap';
import { until } from '../../../../testing/until.ts';
import { listAllAndReplay, testStatusChanges, untilCreated, untilRunning } from '../testing/apps-steps.ts';
import { labels, pod } from '../testing/objects.ts';
import type { Json } from '../testing/open-cluster.ts';
import { type Clients, openWorkloads } from '../testing/open-workloads.ts';
import type { TypedClient } from '../testing/typed-client.ts';
import {
  conditionOf,
  controllerOf,
  imageOf,
  isObserved,
  isRunning,
  nameOf,
  replicationController,
  selector,
  setSpec,
  testCollection,
  testScale,
  unique,
  workload,
} from '../testing/workload-steps.ts';

const { cluster, test } = await openWorkloads(t);

/** Returns the ReplicationController `rc` without labels of its own. The server fills in what is missing. */
function bareController(replicas: number, podLabels?: Json): Json {
  return { ...workload('rc', { replicas, selector: podLabels }), metadata: { name: 'rc' } };
}

async function adoptOrphan(t: Test, { pods }: Clients, owners: TypedClient, object: Json): Promise<Json> {
  await pods.create(pod('orphan', {}, {}, { labels }));
  await pods.until('orphan', isRunning);
  await pods.get('orphan');
  const owner = await owners.create(object);
  const { found } = await until('the pod is adopted or deleted', async () => {
    const found = await pods.find('orphan');
    return (found === null || controllerOf(found)?.uid === owner.metadata.uid) && { found };
  });
  t.ok(found, 'the pod is adopted, and not replaced');
  return owner;
}

async function releasePod(t: Test, { pods }: Clients, owner: Json): Promise<void> {
  const [first] = await untilCreated(pods, 1);
  await pods.update(nameOf(first), ({ metadata }) => Object.assign(metadata, { labels: { app: 'other' } }));
  const released = await pods.until(nameOf(first), (one) => controllerOf(one)?.uid !== owner.metadata.uid);
  t.equal(controllerOf(released), undefined);
}

await test('ReplicationController should adopt matching pods on creation', async (t, api) => {
  await adoptOrphan(t, api, api.controllers, bareController(1, labels));
});

await test('ReplicationController should release no longer matching pods', async (t, api) => {
  await releasePod(t, api, await api.controllers.create(bareController(1, labels)));
});

await test('ReplicationController should surface a failure condition on a common issue like exceeded quota', async (t, {
  controllers,
  quotas,
}) => {
  await quotas.create({ metadata: { name: 'two' }, spec: { hard: { pods: '2' } } });
  await quotas.until('two', ({ status }) => status.hard.pods === '2');
  await controllers.create(bareController(3));
  const failed = await controllers.until('rc', (rc) => isObserved(rc) && conditionOf(rc, 'ReplicaFailure'));
  t.match(conditionOf(failed, 'ReplicaFailure'), { status: 'True', reason: 'FailedCreate' });
  await setSpec(controllers, 'rc', { replicas: 2 });
  await controllers.until('rc', (rc) => isObserved(rc) && !conditionOf(rc, 'ReplicaFailure'));
});

await test('ReplicationController should get and update a ReplicationController scale', async (t, {
  controllers,
}) => {
  await controllers.create(bareController(1));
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
  const object = unique(replicationController('rc', 1), namespace);
  object.spec.template.metadata = { name: 'rc', labels };
  object.spec.template.spec.terminationGracePeriodSeconds = undefined;
  await controllers.create(object);
  await watch.next('ADDED');
  await ready(1);
  const mark = { metadata: { labels: { mark: 'patched' } } };
  // Kubernetes' test sends whole objects as patches, with the empty values of the Go types.
  const empty = { metadata: { creationTimestamp: null }, spec: {}, status: { replicas: 0 } };
  t.match(
    await controllers.patch('rc', { ...empty, metadata: { ...empty.metadata, ...mark.metadata } }),
    mark,
  );
  await watch.next('MODIFIED');
  const unready = await controllers.patch('rc/status', {
    status: { readyReplicas: 0, availableReplicas: 0 },
  });
  t.notOk(unready.status.readyReplicas);
  await watch.next('MODIFIED');
  await watch.next('MODIFIED', ({ status }) => status.replicas === 1);
  t.equal((await controllers.get('rc/status')).status.replicas, 1);
  await controllers.patch('rc/scale', { ...empty, spec: { replicas: 2 } });
  await watch.next('MODIFIED');
  await ready(2);
  const found = await controllers.get('rc');
  t.match(found, mark);
  await controllers.put('rc/status', {
    ...found,
    status: { ...found.status, readyReplicas: 1, availableReplicas: 1 },
  });
  await watch.next('MODIFIED');
  t.match(await controllers.listAll(chosen), [{ metadata: { name: 'rc', namespace, ...mark.metadata } }]);
  await controllers.removeAll(chosen);
  await watch.next('DELETED');
});

await test('ReplicaSet should adopt matching pods on creation and release no longer matching pods', async (t, api) => {
  const owner = await adoptOrphan(t, api, api.replicaSets, workload('rs', { replicas: 1 }));
  await releasePod(t, api, owner);
});

await test('ReplicaSet Replicaset should have a working scale subresource', async (t, { replicaSets }) => {
  await replicaSets.create(workload('rs', { replicas: 1 }));
  await replicaSets.until('rs', (set) => isObserved(set) && set.status.availableReplicas === 1);
  await testScale(t, replicaSets, 'rs');
});

await test('ReplicaSet Replace and Patch tests', async (t, { replicaSets, pods }) => {
  const { replay } = await listAllAndReplay(cluster, replicaSets, 'mark=patched');
  await replicaSets.create(workload('rs', { replicas: 1 }));
  await untilRunning(pods, 1);
  await setSpec(replicaSets, 'rs', { replicas: 2 });
  const template = {
    spec: { terminationGracePeriodSeconds: 0, containers: [{ name: 'added', image: 'second' }] },
  };
  await replicaSets.patch('rs', {
    metadata: { labels: { mark: 'patched' } },
    spec: { replicas: 3, template },
  });
  const set = await replay(({ status }) => status.readyReplicas === 3 && status.availableReplicas === 3);
  t.equal(imageOf(set), 'second', 'the added container comes first');
  t.equal(set.spec.template.spec.terminationGracePeriodSeconds, 0);
});

await test('ReplicaSet should list and delete a collection of ReplicaSets', async (t, {
  replicaSets,
  pods,
  namespace,
}) => {
  await replicaSets.create(unique(workload('rs', { replicas: 3 }), namespace));
  await untilRunning(pods, 3);
  await replicaSets.get('rs');
  await testCollection(t, replicaSets, `unique=${namespace}`);
});

await test('ReplicaSet should validate Replicaset Status endpoints', async (t, { replicaSets, pods }) => {
  const { replay } = await listAllAndReplay(cluster, replicaSets, selector);
  await replicaSets.create(workload('rs', { replicas: 1 }));
  await untilRunning(pods, 1);
  await testStatusChanges(t, replicaSets, 'rs', { replay });
});
