/** Kubernetes' conformance tests of DaemonSets (apps/daemon_set, apps/controller_revision). */
import { isDeepStrictEqual } from 'node:util';
import t, { type Test } from 'tap';
import { until } from '../../../../testing/until.ts';
import {
  acceptsPods,
  listAllAndReplay,
  listWith,
  testStatusChanges,
  uncordoned,
} from '../testing/apps-steps.ts';
import { missingImage } from '../testing/fake-nodes.ts';
import { core, labels, strategic } from '../testing/objects.ts';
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
  unique,
  workload,
} from '../testing/workload-steps.ts';

const { cluster, fakeNodes, test: testInNamespace } = await openWorkloads(t);
const hashKey = 'controller-revision-hash';
const rolling = { updateStrategy: { type: 'RollingUpdate' } };

/** Also clears the node selector of the namespace and the colors of the nodes, and deletes the DaemonSet. */
function test(title: string, run: (t: Test, api: Clients) => Promise<void>) {
  return testInNamespace(title, async (t, api) => {
    const metadata = { annotations: { 'scheduler.alpha.kubernetes.io/node-selector': '' } };
    t.equal((await cluster.patch(`${core}/namespaces/${api.namespace}`, { metadata }, strategic)).code, 200);
    await clearColors(api);
    await run(t, api);
    for (const set of await api.daemonSets.list()) {
      await api.daemonSets.remove(nameOf(set), { propagationPolicy: 'Background' });
      await api.pods.untilList((all) => all.length === 0, selector);
    }
    await clearColors(api);
  });
}

/** Returns the DaemonSet `ds`. It has no labels of its own, and its pods have the default grace period. */
function daemonSet(more: Json = {}): Json {
  const { spec } = workload('ds', more, { ports: [{ containerPort: 9376 }] });
  spec.template.spec.terminationGracePeriodSeconds = undefined;
  return { metadata: { name: 'ds' }, spec };
}

async function readyNodes({ nodes }: Clients): Promise<readonly string[]> {
  return (await listWith(cluster, nodes.path, uncordoned)).items.filter(acceptsPods).map(nameOf);
}

async function clearColors(api: Clients): Promise<void> {
  for (const node of await readyNodes(api))
    if ((await api.nodes.get(node)).metadata.labels.color) await paint(api, node, undefined);
}

/** Returns the color that the node has afterwards. */
async function paint(
  { nodes }: Clients,
  node: string,
  color: string | undefined,
): Promise<string | undefined> {
  const painted = await nodes.update(node, ({ metadata }) => Object.assign(metadata.labels, { color }));
  return painted.metadata.labels.color;
}

/** Lists the pods that have not ended. There must be at least one. */
async function daemonPods({ pods }: Clients): Promise<readonly Json[]> {
  const fieldSelector = 'status.phase!=Failed,status.phase!=Succeeded';
  const { items } = await listWith(cluster, pods.path, { labelSelector: selector, fieldSelector });
  if (items.length === 0) throw new Error('the DaemonSet has no pods');
  return items;
}

const isAlive = ({ metadata }: Json): boolean => !metadata.deletionTimestamp;
const nodeOf = ({ spec }: Json): string => spec.nodeName;

/** Lists the pods that the DaemonSet controls, without those that are being deleted. */
async function ownedPods({ pods }: Clients, set: Json): Promise<readonly Json[]> {
  return (await pods.list()).filter((one) => isAlive(one) && controllerOf(one)?.uid === set.metadata.uid);
}

async function untaintedNodes({ nodes }: Clients): Promise<readonly string[]> {
  return (await nodes.list()).filter(({ spec }) => !spec.taints?.length).map(nameOf);
}

/** Waits until exactly these nodes have one ready pod each, and returns the pods. Default: all nodes. */
function untilOn(api: Clients, set: Json, nodes?: readonly string[]): Promise<readonly Json[]> {
  return until(`the DaemonSet runs on: ${nodes ?? 'all nodes'}`, async () => {
    const wanted = nodes ?? (await untaintedNodes(api));
    const ready = (await ownedPods(api, set)).filter(isReady);
    return ready.map(nodeOf).sort().join() === wanted.join() && ready;
  });
}

function untilStatus({ daemonSets }: Clients, count = fakeNodes.names.length): Promise<Json> {
  return daemonSets.until('ds', ({ status }) =>
    [status.desiredNumberScheduled, status.currentNumberScheduled, status.numberReady].every(
      (one) => one === count,
    ),
  );
}

/** Creates the DaemonSet, and waits until it runs on all nodes and its status says so. */
async function start(api: Clients, object: Json): Promise<Json> {
  const set = await api.daemonSets.create(object);
  await untilOn(api, set);
  await untilStatus(api);
  return set;
}

/** Waits until each node has a pod with the DaemonSet's image. Only one pod may be unavailable meanwhile. */
async function untilUpdated(t: Test, api: Clients, set: Json): Promise<void> {
  const available: number[] = [];
  await until('all pods are updated', async () => {
    const pods = await ownedPods(api, set);
    available.push(pods.filter(isReady).length);
    const updated = pods.filter((one) => imageOf(one) === imageOf(set)).map(nodeOf);
    return (await untaintedNodes(api)).every((node) => updated.includes(node));
  });
  t.ok(Math.min(...available) >= fakeNodes.names.length - 1, 'at most one pod was unavailable');
}

await test('Daemon set should run and stop simple daemon', async (t, api) => {
  const set = await start(api, daemonSet());
  const [first] = await daemonPods(api);
  await api.pods.remove(nameOf(first));
  const names = (await untilOn(api, set)).map(nameOf);
  t.notOk(names.includes(nameOf(first)), 'another pod replaces the deleted one');
});

await test('Daemon set should run and stop complex daemon', async (t, api) => {
  const object = daemonSet();
  object.spec.template.spec.nodeSelector = { color: 'blue' };
  const set = await api.daemonSets.create(object);
  await untilOn(api, set, []);
  const [node = ''] = await readyNodes(api);
  t.equal(await paint(api, node, 'blue'), 'blue');
  await untilOn(api, set, [node]);
  await untilStatus(api, 1);
  t.equal(await paint(api, node, 'green'), 'green');
  await untilOn(api, set, []);
  const template = { spec: { nodeSelector: { color: 'green' } } };
  await api.daemonSets.patch('ds', { spec: { template, ...rolling } });
  await untilOn(api, set, [node]);
  await untilStatus(api, 1);
});

await test('Daemon set should retry creating failed daemon pods', async (t, api) => {
  const set = await start(api, daemonSet());
  const [first] = await daemonPods(api);
  const metadata = { ...first.metadata, resourceVersion: '' };
  await api.pods.put(`${nameOf(first)}/status`, {
    ...first,
    metadata,
    status: { ...first.status, phase: 'Failed' },
  });
  const names = (await untilOn(api, set)).map(nameOf);
  t.notOk(names.includes(nameOf(first)), 'another pod replaces the failed one');
  await api.pods.untilGone(nameOf(first));
});

await test('Daemon set should update pod when spec was updated and update strategy is RollingUpdate', async (t, api) => {
  const { daemonSets, revisions } = api;
  const checkHistory = async (revision: number): Promise<void> => {
    const template = { ...(await daemonSets.get('ds')).spec.template, $patch: 'replace' };
    await revisions.untilList((all) => all.length === revision, selector);
    const history = await revisions.list(selector);
    t.ok(history.every(({ metadata }) => metadata.labels[hashKey]));
    const current = history.filter(({ data }) => isDeepStrictEqual(data, { spec: { template } }));
    t.same(
      current.map((one) => one.revision),
      [revision],
    );
    const pods = (await daemonPods(api)).filter(isAlive);
    t.ok(pods.every(({ metadata }) => metadata.labels[hashKey] === current[0].metadata.labels[hashKey]));
  };
  await untilOn(api, await daemonSets.create(daemonSet(rolling)));
  await checkHistory(1);
  const set = await daemonSets.patch('ds', {
    spec: { template: { spec: { containers: [{ name: 'c', image: 'second' }] } } },
  });
  await api.nodes.list();
  await untilUpdated(t, api, set);
  await untilOn(api, set);
  await checkHistory(2);
});

await test('Daemon set should rollback without unnecessary restarts', async (t, api) => {
  t.ok((await readyNodes(api)).length > 1);
  await untilOn(api, await api.daemonSets.create(daemonSet(rolling)));
  await setImage(api.daemonSets, 'ds', missingImage);
  await until('a pod has the new image', async () =>
    (await daemonPods(api)).map(imageOf).includes(missingImage),
  );
  const halfway = await daemonPods(api);
  t.same([...new Set(halfway.map(imageOf))].sort(), ['first', missingImage]);
  const kept = halfway.filter((one) => imageOf(one) === 'first').map(nameOf);
  t.equal(kept.length, (await readyNodes(api)).length - 1);
  await untilUpdated(t, api, await setImage(api.daemonSets, 'ds', 'first'));
  const names = (await daemonPods(api)).map(nameOf);
  t.same(
    kept.filter((name) => !names.includes(name)),
    [],
    'no pod with the first image was restarted',
  );
});

await test('Daemon set should list and delete a collection of DaemonSets', async (t, api) => {
  await start(api, unique(daemonSet(), api.namespace));
  await testCollection(t, api.daemonSets, `unique=${api.namespace}`);
});

await test('Daemon set should verify changes to a daemon set status', async (t, api) => {
  const { replay } = await listAllAndReplay(cluster, api.daemonSets, selector);
  await start(api, unique(daemonSet(), api.namespace));
  // Kubernetes' test sends a whole DaemonSet as the patch, with the empty values of the Go type.
  const metadata = { creationTimestamp: null };
  const spec = { selector: null, template: { metadata, spec: { containers: null } }, updateStrategy: {} };
  const status = {
    currentNumberScheduled: 0,
    numberMisscheduled: 0,
    desiredNumberScheduled: 0,
    numberReady: 0,
    conditions: [{ type: 'StatusPatched', status: 'True', lastTransitionTime: null }],
  };
  await testStatusChanges(t, api.daemonSets, 'ds', { replay, patch: { metadata, spec, status } });
});

await test('ControllerRevision should manage the lifecycle of a ControllerRevision', async (t, api) => {
  const { daemonSets, revisions, namespace } = api;
  const [own, chosen] = [{ ...labels, unique: namespace }, `unique=${namespace}`];
  const untilCount = (count: number) => revisions.untilList((all) => all.length === count, chosen);
  const object = unique(daemonSet({ selector: { matchLabels: own } }), namespace);
  object.spec.template.metadata = { labels: own };
  await start(api, object);
  t.equal((await daemonSets.listAll(chosen)).length, 1);
  const { uid, annotations } = (await daemonSets.get('ds')).metadata;
  const listed = await revisions.listAll(chosen);
  t.equal(listed.length, 1);
  t.match(listed[0].metadata.ownerReferences, [{ kind: 'DaemonSet', uid }]);
  const first = await revisions.get(nameOf(listed[0]));
  const patched = { metadata: { labels: { [nameOf(first)]: 'patched' } } };
  t.match(await revisions.patch(nameOf(first), patched), patched);
  const owner = { apiVersion: 'apps/v1', kind: 'DaemonSet', name: 'ds', uid };
  const ownerReferences = [{ ...owner, controller: true, blockOwnerDeletion: true }];
  const copy = { name: 'ds-copy', labels: { ...own, [hashKey]: 'copy' }, annotations, ownerReferences };
  await revisions.create({ metadata: copy, data: first.data, revision: first.revision + 1 });
  await untilCount(2);
  await revisions.remove(nameOf(first));
  await untilCount(1);
  const name = nameOf((await revisions.list())[0]);
  const updated = await revisions.update(name, (one) =>
    Object.assign(one.metadata.labels, { [name]: 'updated' }),
  );
  t.equal(updated.metadata.labels[name], 'updated');
  // Kubernetes' test puts the strategy outside of `spec`, where it is an unknown field.
  await daemonSets.patch('ds', {
    spec: { template: { spec: { terminationGracePeriodSeconds: 1 } } },
    ...rolling,
  });
  await untilCount(2);
  await revisions.removeAll(`${name}=updated`);
  await untilCount(1);
  t.equal((await revisions.list())[0].revision, 3);
});
