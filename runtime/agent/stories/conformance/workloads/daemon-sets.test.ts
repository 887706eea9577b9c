/** Kubernetes' conformance tests of DaemonSets (apps/daemon_set, apps/controller_revision). */
import t, { type Test } from 'tap';
import { missingImage } from '../testing/fake-nodes.ts';
import { labels } from '../testing/objects.ts';
import type { Json } from '../testing/open-cluster.ts';
import { type Clients, openWorkloads } from '../testing/open-workloads.ts';
import {
  controllerOf,
  imageOf,
  isReady,
  nameOf,
  selector,
  setImage,
  testCollection,
  testStatus,
  unique,
  workload,
} from '../testing/workload-steps.ts';

const { test, fakeNodes } = await openWorkloads(t);
const hashKey = 'controller-revision-hash';

/** Waits until exactly these nodes have one ready pod each, and the status of `ds` says so. */
async function untilOn({ pods, daemonSets }: Clients, nodes = fakeNodes.names): Promise<readonly Json[]> {
  const nodesOf = (all: readonly Json[]) =>
    all
      .filter(isReady)
      .map(({ spec }) => spec.nodeName)
      .sort();
  const found = await pods.untilList(
    (all) => all.length === nodes.length && nodesOf(all).join() === nodes.join(),
  );
  await daemonSets.until('ds', ({ status }) =>
    [status.desiredNumberScheduled, status.currentNumberScheduled, status.numberReady].every(
      (count) => count === nodes.length,
    ),
  );
  return found;
}

/** Waits until all pods have the image. At most one pod may be unavailable meanwhile. */
async function untilUpdated(t: Test, { pods }: Clients, image: string): Promise<void> {
  const { length } = fakeNodes.names;
  const available: number[] = [];
  await pods.untilList((all) => {
    available.push(all.filter(isReady).length);
    return all.length === length && all.every((one) => imageOf(one) === image);
  });
  t.ok(Math.min(...available) >= length - 1, 'at most one pod was unavailable');
}

await test('Daemon set should run and stop simple daemon', async (t, api) => {
  await api.daemonSets.create(workload('ds'));
  const [first] = await untilOn(api);
  await api.pods.remove(nameOf(first));
  t.notOk((await untilOn(api)).map(nameOf).includes(nameOf(first)), 'another pod replaces the deleted one');
});

await test('Daemon set should run and stop complex daemon', async (_, api) => {
  const [node = ''] = fakeNodes.names;
  const paint = (color: string) =>
    api.nodes.update(node, ({ metadata }) => Object.assign(metadata.labels, { color }));
  const object = workload('ds');
  object.spec.template.spec.nodeSelector = { color: 'blue' };
  await api.daemonSets.create(object);
  await untilOn(api, []);
  await paint('blue');
  await untilOn(api, [node]);
  await paint('green');
  await untilOn(api, []);
  const template = { spec: { nodeSelector: { color: 'green' } } };
  await api.daemonSets.patch('ds', { spec: { template, updateStrategy: { type: 'RollingUpdate' } } });
  await untilOn(api, [node]);
});

await test('Daemon set should retry creating failed daemon pods', async (_, api) => {
  await api.daemonSets.create(workload('ds'));
  const [first] = await untilOn(api);
  const metadata = { ...first.metadata, resourceVersion: '' };
  await api.pods.put(`${nameOf(first)}/status`, {
    ...first,
    metadata,
    status: { ...first.status, phase: 'Failed' },
  });
  await untilOn(api);
  await api.pods.untilGone(nameOf(first));
});

await test('Daemon set should update pod when spec was updated and update strategy is RollingUpdate', async (t, api) => {
  const checkHistory = async (revision: number, image: string): Promise<void> => {
    const pods = await untilOn(api);
    const history = await api.revisions.untilList((all) => all.length === revision, selector);
    t.ok(history.every(({ metadata }) => metadata.labels[hashKey]));
    const current = history.filter(({ data }) => imageOf(data) === image);
    t.same(
      current.map((one) => one.revision),
      [revision],
    );
    t.ok(pods.every(({ metadata }) => metadata.labels[hashKey] === current[0].metadata.labels[hashKey]));
  };
  await api.daemonSets.create(workload('ds', { updateStrategy: { type: 'RollingUpdate' } }));
  await checkHistory(1, 'first');
  await api.daemonSets.patch('ds', {
    spec: { template: { spec: { containers: [{ name: 'c', image: 'second' }] } } },
  });
  await untilUpdated(t, api, 'second');
  await checkHistory(2, 'second');
});

await test('Daemon set should rollback without unnecessary restarts', async (t, api) => {
  await api.daemonSets.create(workload('ds', { updateStrategy: { type: 'RollingUpdate' } }));
  await untilOn(api);
  await setImage(api.daemonSets, 'ds', missingImage);
  const halfway = await api.pods.untilList((all) => all.some((one) => imageOf(one) === missingImage));
  const kept = halfway.filter((one) => imageOf(one) === 'first').map(nameOf);
  t.equal(kept.length, fakeNodes.names.length - 1);
  await setImage(api.daemonSets, 'ds', 'first');
  await untilUpdated(t, api, 'first');
  const names = (await api.pods.list(selector)).map(nameOf);
  t.same(
    kept.filter((name) => !names.includes(name)),
    [],
    'no pod with the first image was restarted',
  );
});

await test('Daemon set should list and delete a collection of DaemonSets', async (t, api) => {
  await api.daemonSets.create(unique(workload('ds'), api.namespace));
  await untilOn(api);
  await testCollection(t, api.daemonSets, `unique=${api.namespace}`);
});

await test('Daemon set should verify changes to a daemon set status', async (t, api) => {
  const watch = await api.daemonSets.follow(selector);
  await api.daemonSets.create(workload('ds'));
  await untilOn(api);
  await testStatus(t, api.daemonSets, 'ds', watch);
});

await test('ControllerRevision should manage the lifecycle of a ControllerRevision', async (t, api) => {
  const { daemonSets, revisions, namespace } = api;
  const untilCount = (count: number) => revisions.untilList((all) => all.length === count, selector);
  const isOwn = ({ metadata }: Json): boolean => metadata.namespace === namespace;
  const { metadata } = await daemonSets.create(workload('ds'));
  await untilOn(api);
  t.equal((await daemonSets.listAll(selector)).filter(isOwn).length, 1);
  const listed = (await revisions.listAll(selector)).filter(isOwn);
  t.same(
    listed.map((one) => controllerOf(one).uid),
    [metadata.uid],
  );
  const first = await revisions.get(nameOf(listed[0]));
  const patched = { metadata: { labels: { mark: 'patched' } } };
  t.match(await revisions.patch(nameOf(first), patched), patched);
  const { ownerReferences } = first.metadata;
  const copy = { name: 'ds-copy', labels: { ...labels, [hashKey]: 'copy' }, ownerReferences };
  await revisions.create({ metadata: copy, data: first.data, revision: first.revision + 1 });
  await untilCount(2);
  await revisions.remove(nameOf(first));
  const [left] = await untilCount(1);
  const updated = await revisions.update(nameOf(left), (one) =>
    Object.assign(one.metadata.labels, { mark: 'updated' }),
  );
  t.equal(updated.metadata.labels.mark, 'updated');
  await daemonSets.patch('ds', { spec: { template: { spec: { terminationGracePeriodSeconds: 1 } } } });
  await untilCount(2);
  await revisions.removeAll('mark=updated');
  t.match(await untilCount(1), [{ revision: 3 }]);
});
