/** Kubernetes' conformance tests of Deployments (apps/deployment). */
import t from 'tap';
import { until } from '../../../../testing/until.ts';
import { listAllAndReplay, replayFrom, testStatusChanges, untilRunning } from '../testing/apps-steps.ts';
import { missingImage } from '../testing/fake-nodes.ts';
import { labels } from '../testing/objects.ts';
import type { Json } from '../testing/open-cluster.ts';
import { type Clients, openWorkloads } from '../testing/open-workloads.ts';
import {
  controllerOf,
  imageOf,
  isObserved,
  nameOf,
  selector,
  setImage,
  setSpec,
  testScale,
  unique,
  workload,
} from '../testing/workload-steps.ts';

const { cluster, test } = await openWorkloads(t);
const revisionKey = 'deployment.kubernetes.io/revision';

function isComplete(deployment: Json): boolean {
  const { replicas, updatedReplicas, availableReplicas } = deployment.status;
  const counts = [replicas, updatedReplicas, availableReplicas];
  return isObserved(deployment) && counts.every((count) => count === deployment.spec.replicas);
}

/** Lists the ReplicaSets of a Deployment. In these tests, each template has an image of its own. */
async function setsOf({ replicaSets }: Clients, deployment: Json): Promise<{ current: Json; old: Json[] }> {
  const all = await replicaSets.list(selector);
  const owned = all.filter((set) => controllerOf(set)?.uid === deployment.metadata.uid);
  const current = owned.find((set) => imageOf(set) === imageOf(deployment));
  return { current, old: owned.filter((set) => set !== current) };
}

/** Whether the Deployment `web` and its current ReplicaSet have this revision and image. */
async function hasRevision(api: Clients, revision: string, image: string): Promise<boolean> {
  const deployment = await api.deployments.get('web');
  const { current } = await setsOf(api, deployment);
  const has = (one: Json) => one.metadata.annotations?.[revisionKey] === revision && imageOf(one) === image;
  return Boolean(current?.spec.selector.matchLabels['pod-template-hash']) && has(deployment) && has(current);
}

async function untilRevision(api: Clients, revision: string, image: string): Promise<void> {
  await until(`the Deployment has revision ${revision}`, () => hasRevision(api, revision, image));
}

/** Creates the Deployment `web` with one replica, and waits until it is complete. */
async function start(api: Clients, spec: Json = {}): Promise<void> {
  await api.deployments.create(workload('web', { replicas: 1, ...spec }));
  await untilRevision(api, '1', 'first');
  await api.deployments.until('web', isComplete);
}

/** Creates the ReplicaSet `old`, which selects by one more label than the Deployment. Its pod then runs. */
async function startOld({ replicaSets, pods }: Clients, annotations?: Json): Promise<void> {
  const own = { ...labels, pod: 'old' };
  const { spec } = workload('old', { replicas: 1, selector: { matchLabels: own } });
  spec.template.metadata = { labels: own };
  await replicaSets.create({ metadata: { name: 'old', labels: own, annotations }, spec });
  await untilRunning(pods, 1);
}

/** Changes the name and the image of the container. */
function replaceContainer({ deployments }: Clients, image: string): Promise<Json> {
  return deployments.update('web', ({ spec }) =>
    Object.assign(spec.template.spec.containers[0], { name: image, image }),
  );
}

const sizeOf = ({ spec, status }: Json) => [spec.replicas, status.replicas];
const second = { name: 'second', image: 'second' };

await test('Deployment RollingUpdateDeployment should delete old pods and create new ones', async (t, api) => {
  const { deployments } = api;
  await startOld(api, { [revisionKey]: '3546343826724305832' });
  await deployments.create(workload('web', { replicas: 1 }, second));
  await untilRevision(api, '3546343826724305833', 'second');
  await deployments.until('web', isComplete);
  t.same((await setsOf(api, await deployments.get('web'))).old.map(nameOf), ['old']);
});

await test('Deployment RecreateDeployment should delete old pods and create new ones', async (t, api) => {
  await start(api, { strategy: { type: 'Recreate' } });
  const podWatch = await api.pods.follow();
  const { resourceVersion } = (await replaceContainer(api, 'second')).metadata;
  const replay = replayFrom(cluster, api.deployments, {
    fieldSelector: 'metadata.name=web',
    resourceVersion,
  });
  const isMixed = ({ status }: Json) =>
    status.updatedReplicas > 0 && status.updatedReplicas !== status.replicas;
  const isReplaced = (one: Json) =>
    isObserved(one) && one.status.replicas === 1 && one.status.updatedReplicas === 1;
  const last = await replay((one) => isMixed(one) || isReplaced(one));
  t.notOk(isMixed(last), 'no status shows old and new pods together');
  await podWatch.next('DELETED', (one) => imageOf(one) === 'first');
  await podWatch.next('ADDED', (one) => imageOf(one) === 'second');
});

await test('Deployment deployment should delete old replica sets', async (t, api) => {
  const { deployments, replicaSets, pods } = api;
  await startOld(api);
  const watch = await pods.follow();
  await deployments.create(workload('web', { replicas: 1, revisionHistoryLimit: 0 }, second));
  await until(
    'the Deployment has no old ReplicaSet',
    async () => (await setsOf(api, await deployments.get('web'))).old.length === 0,
  );
  // The condition above also holds before the Deployment has adopted the ReplicaSet.
  await replicaSets.untilGone('old');
  const added = watch.events.filter(({ type }) => type === 'ADDED');
  t.same(
    added.map(({ object }) => object.spec.containers[0].name),
    ['second'],
  );
});

await test('Deployment deployment should support rollover', async (t, api) => {
  const { deployments, replicaSets } = api;
  await startOld(api);
  await replicaSets.until('old', ({ status }) => status.replicas === 1 && status.readyReplicas === 1);
  const strategy = { type: 'RollingUpdate', rollingUpdate: { maxUnavailable: 0, maxSurge: 1 } };
  await deployments.create(
    workload('web', { replicas: 1, strategy, minReadySeconds: 10 }, { image: missingImage }),
  );
  const created = await deployments.get('web');
  await deployments.until('web', (one) => isObserved(one) && one.status.updatedReplicas >= 1);
  t.ok(await hasRevision(api, '1', missingImage));
  t.same(sizeOf(await replicaSets.get('old')), [1, 1]);
  const { current: stuck } = await setsOf(api, created);
  t.same(sizeOf(stuck), [1, 1]);
  await replaceContainer(api, 'second');
  await deployments.until('web', isObserved);
  await untilRevision(api, '2', 'second');
  const seen: { wanted: number; available: number }[] = [];
  await until('the Deployment is complete', async () => {
    const deployment = await deployments.get('web');
    const { current, old } = await setsOf(api, deployment);
    const wanted = [current, ...old].reduce((sum, { spec }) => sum + spec.replicas, 0);
    seen.push({ wanted, available: deployment.status.availableReplicas ?? 0 });
    return isComplete(deployment);
  });
  t.same(
    seen.filter(({ wanted, available }) => wanted > 2 || available < 1),
    [],
    'maxSurge and maxUnavailable always hold',
  );
  for (const name of ['old', nameOf(stuck)]) t.same(sizeOf(await replicaSets.get(name)), [0, 0]);
});

await test('Deployment deployment should support proportional scaling', async (t, api) => {
  const { deployments, replicaSets, pods } = api;
  /** Waits for the ReplicaSet's generation to be observed, and for the condition. */
  const untilSet = ({ metadata }: Json, holds: (set: Json) => boolean) =>
    replicaSets.until(
      metadata.name,
      (set) => set.status.observedGeneration >= metadata.generation && holds(set),
    );
  const untilSize = async (set: Json, count: number): Promise<void> => {
    await untilSet(set, ({ spec }) => spec.replicas === count);
    await untilSet(await replicaSets.get(nameOf(set)), (one) => sizeOf(one).every((size) => size === count));
  };
  const strategy = { type: 'RollingUpdate', rollingUpdate: { maxSurge: 3, maxUnavailable: 2 } };
  const created = await deployments.create(workload('web', { replicas: 10, strategy }));
  await deployments.until('web', isObserved);
  await untilRunning(pods, 10);
  await deployments.until('web', isComplete);
  const { current: first } = await setsOf(api, created);
  const updated = await setImage(deployments, 'web', missingImage);
  await deployments.until('web', isObserved);
  await untilSet(first, ({ status }) => status.availableReplicas === 8);
  await untilSize(first, 8);
  const { current: stuck } = await setsOf(api, updated);
  t.notOk(stuck.status.availableReplicas);
  await untilSize(stuck, 5);
  t.ok(updated.status.availableReplicas >= 8);
  t.ok((await setSpec(deployments, 'web', { replicas: 30 })).status.availableReplicas >= 8);
  const [larger, smaller] = [await replicaSets.get(nameOf(first)), await replicaSets.get(nameOf(stuck))];
  await untilSet(larger, ({ spec }) => spec.replicas === 20);
  await untilSet(smaller, ({ spec }) => spec.replicas === 13);
});

await test('Deployment Deployment should have a working scale subresource', async (t, api) => {
  await start(api);
  await api.deployments.get('web');
  await testScale(t, api.deployments, 'web');
});

await test('Deployment should validate Deployment Status endpoints', async (t, api) => {
  const { replay } = await listAllAndReplay(cluster, api.deployments, selector);
  await start(api);
  await api.deployments.get('web');
  await testStatusChanges(t, api.deployments, 'web', { replay });
});

await test('Deployment should run the lifecycle of a Deployment', async (t, { deployments, namespace }) => {
  const chosen = `unique=${namespace}`;
  const isRolledOut = ({ status }: Json, count: number): boolean =>
    status.readyReplicas === count && status.updatedReplicas === count && !status.unavailableReplicas;
  const before = await listAllAndReplay(cluster, deployments, chosen);
  const object = unique(workload('web', { replicas: 2 }), namespace);
  object.spec.template.spec.terminationGracePeriodSeconds = 1;
  await deployments.create(object);
  await before.replay((_, type) => type === 'ADDED', 30);
  await before.replay(({ status }) => status.readyReplicas === 2);
  const template = {
    spec: { terminationGracePeriodSeconds: 2, containers: [{ name: 'c', image: 'second' }] },
  };
  await deployments.patch('web', {
    metadata: { labels: { mark: 'patched' } },
    spec: { replicas: 1, template },
  });
  await before.replay((_, type) => type === 'MODIFIED', 30);
  const patched = await before.replay((one) => isRolledOut(one, 1) && imageOf(one) === 'second');
  t.match(patched.spec.template, template);
  const { items, replay } = await listAllAndReplay(cluster, deployments, chosen);
  t.match(items, [{ metadata: { name: 'web', namespace, labels: { mark: 'patched' } } }]);
  object.metadata.labels.mark = 'updated';
  object.spec.template.spec.containers[0].image = 'third';
  await deployments.put('web', object);
  await replay((_, type) => type === 'MODIFIED', 30);
  const shown = async () => {
    const one = await deployments.get('web/status');
    return [imageOf(one), one.metadata.labels.mark];
  };
  t.same(await shown(), ['third', 'updated']);
  await replay((one) => isRolledOut(one, 2));
  const status = { readyReplicas: 0, availableReplicas: 0 };
  await deployments.patch('web/status', { metadata: { labels: { mark: 'patched-status' } }, status });
  await replay((_, type) => type === 'MODIFIED', 30);
  t.same(await shown(), ['third', 'updated'], 'a patch of the status changes no label');
  await replay((one) => isRolledOut(one, 2) && imageOf(one) === 'third');
  // An event from before the patch satisfies that watch. So check that the controller corrects the status.
  await deployments.until('web', (one) => isRolledOut(one, 2));
  await deployments.removeAll(chosen, { gracePeriodSeconds: 1 });
  await replay((_, type) => type === 'DELETED');
});
