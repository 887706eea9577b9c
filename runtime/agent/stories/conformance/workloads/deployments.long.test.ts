/** Kubernetes' conformance tests of Deployments (apps/deployment). */
import t from 'tap';
import { missingImage } from '../testing/fake-nodes.ts';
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
  testStatus,
  unique,
  untilReady,
  workload,
} from '../testing/workload-steps.ts';

const { test } = await openWorkloads(t);
const revisionKey = 'deployment.kubernetes.io/revision';

function isComplete(deployment: Json): boolean {
  const { replicas, updatedReplicas, availableReplicas } = deployment.status;
  const counts = [replicas, updatedReplicas, availableReplicas];
  return isObserved(deployment) && counts.every((count) => count === deployment.spec.replicas);
}

/**
 * Waits until the Deployment `web` and its ReplicaSet with this image have the given revision. Returns the
 * ReplicaSet.
 */
async function untilRevision(
  { deployments, replicaSets }: Clients,
  revision: string,
  image: string,
): Promise<Json> {
  const has = (one: Json) => one.metadata.annotations?.[revisionKey] === revision && imageOf(one) === image;
  await deployments.until('web', has);
  return (await replicaSets.untilList((all) => all.some(has), selector)).find(has);
}

const sizeOf = ({ spec, status }: Json) => [spec.replicas, status.replicas];

await test('Deployment RollingUpdateDeployment should delete old pods and create new ones', async (t, api) => {
  const { deployments, replicaSets, pods } = api;
  const old = workload('old', { replicas: 1 });
  await replicaSets.create({
    ...old,
    metadata: { ...old.metadata, annotations: { [revisionKey]: '3546343826724305832' } },
  });
  await untilReady(pods, 1);
  await deployments.create(workload('web', { replicas: 1 }, { image: 'second' }));
  await untilRevision(api, '3546343826724305833', 'second');
  const { metadata } = await deployments.until('web', isComplete);
  const owned = (await replicaSets.list(selector)).filter((set) => controllerOf(set)?.uid === metadata.uid);
  t.same(owned.filter((set) => imageOf(set) !== 'second').map(nameOf), ['old']);
});

await test('Deployment RecreateDeployment should delete old pods and create new ones', async (t, api) => {
  const { deployments, pods } = api;
  await deployments.create(workload('web', { replicas: 1, strategy: { type: 'Recreate' } }));
  await untilRevision(api, '1', 'first');
  await deployments.until('web', isComplete);
  const [watch, podWatch] = [await deployments.follow(), await pods.follow()];
  await setImage(deployments, 'web', 'second');
  await watch.next('MODIFIED', isComplete);
  const mixed = watch.events.filter(
    ({ object: { status } }) => status.updatedReplicas > 0 && status.updatedReplicas !== status.replicas,
  );
  t.same(mixed, [], 'no status shows old and new pods together');
  await podWatch.next('DELETED', (one) => imageOf(one) === 'first');
  await podWatch.next('ADDED', (one) => imageOf(one) === 'second');
});

await test('Deployment deployment should delete old replica sets', async (t, {
  deployments,
  replicaSets,
  pods,
}) => {
  await replicaSets.create(workload('old', { replicas: 1 }));
  await untilReady(pods, 1);
  const watch = await pods.follow();
  await deployments.create(workload('web', { replicas: 1, revisionHistoryLimit: 0 }, { image: 'second' }));
  await replicaSets.untilList((all) => all.map(imageOf).join() === 'second');
  t.same(
    watch.events.filter(({ type }) => type === 'ADDED').map(({ object }) => imageOf(object)),
    ['second'],
  );
});

await test('Deployment deployment should support rollover', async (t, api) => {
  const { deployments, replicaSets, pods } = api;
  await replicaSets.create(workload('old', { replicas: 1 }));
  await untilReady(pods, 1);
  await replicaSets.until('old', ({ status }) => status.readyReplicas === 1);
  const strategy = { type: 'RollingUpdate', rollingUpdate: { maxUnavailable: 0, maxSurge: 1 } };
  await deployments.create(
    workload('web', { replicas: 1, strategy, minReadySeconds: 10 }, { image: missingImage }),
  );
  await deployments.until('web', (one) => isObserved(one) && one.status.updatedReplicas >= 1);
  const stuck = await untilRevision(api, '1', missingImage);
  t.same(
    [sizeOf(await replicaSets.get('old')), sizeOf(stuck)],
    [
      [1, 1],
      [1, 1],
    ],
  );
  await setImage(deployments, 'web', 'second');
  await deployments.until('web', isObserved);
  await untilRevision(api, '2', 'second');
  const statuses: Json[] = [];
  await deployments.until('web', (one) => statuses.push(one.status) && isComplete(one));
  t.same(
    statuses.filter(({ replicas, availableReplicas = 0 }) => replicas > 2 || availableReplicas < 1),
    [],
  );
  for (const name of ['old', nameOf(stuck)]) t.same(sizeOf(await replicaSets.get(name)), [0, 0]);
});

await test('Deployment deployment should support proportional scaling', async (t, api) => {
  const { deployments, replicaSets, pods } = api;
  const strategy = { type: 'RollingUpdate', rollingUpdate: { maxSurge: 3, maxUnavailable: 2 } };
  await deployments.create(workload('web', { replicas: 10, strategy }));
  await deployments.until('web', isObserved);
  await untilReady(pods, 10);
  await deployments.until('web', isComplete);
  const first = nameOf(await untilRevision(api, '1', 'first'));
  await setImage(deployments, 'web', missingImage);
  await deployments.until('web', isObserved);
  await replicaSets.until(first, ({ status }) => status.availableReplicas === 8);
  await replicaSets.until(first, (set) => isObserved(set) && sizeOf(set).join() === '8,8');
  const second = await untilRevision(api, '2', missingImage);
  t.notOk(second.status.availableReplicas);
  await replicaSets.until(nameOf(second), (set) => isObserved(set) && sizeOf(set).join() === '5,5');
  t.ok((await deployments.get('web')).status.availableReplicas >= 8);
  await setSpec(deployments, 'web', { replicas: 30 });
  await replicaSets.until(first, ({ spec }) => spec.replicas === 20);
  await replicaSets.until(nameOf(second), ({ spec }) => spec.replicas === 13);
});

await test('Deployment Deployment should have a working scale subresource', async (t, api) => {
  await api.deployments.create(workload('web', { replicas: 1 }));
  await untilRevision(api, '1', 'first');
  await api.deployments.until('web', isComplete);
  await testScale(t, api.deployments, 'web');
});

await test('Deployment should validate Deployment Status endpoints', async (t, api) => {
  const watch = await api.deployments.follow(selector);
  await api.deployments.create(workload('web', { replicas: 1 }));
  await untilRevision(api, '1', 'first');
  await api.deployments.until('web', isComplete);
  await testStatus(t, api.deployments, 'web', watch);
});

await test('Deployment should run the lifecycle of a Deployment', async (t, { deployments, namespace }) => {
  const chosen = `unique=${namespace}`;
  const watch = await deployments.follow(chosen);
  const rolledOut = (count: number, image: string) =>
    watch.next('MODIFIED', (one) => {
      const { readyReplicas, updatedReplicas, unavailableReplicas } = one.status;
      return (
        readyReplicas === count && updatedReplicas === count && !unavailableReplicas && imageOf(one) === image
      );
    });
  await deployments.create(unique(workload('web', { replicas: 2 }), namespace));
  await watch.next('ADDED');
  await rolledOut(2, 'first');
  const template = {
    spec: { terminationGracePeriodSeconds: 2, containers: [{ name: 'c', image: 'second' }] },
  };
  await deployments.patch('web', {
    metadata: { labels: { mark: 'patched' } },
    spec: { replicas: 1, template },
  });
  await watch.next('MODIFIED', ({ metadata }) => metadata.labels.mark === 'patched');
  t.match((await rolledOut(1, 'second')).spec.template, template);
  t.same((await deployments.listAll(chosen)).map(nameOf), ['web']);
  const replaced = unique(workload('web', { replicas: 2 }, { image: 'third' }), namespace);
  replaced.metadata.labels.mark = 'updated';
  await deployments.put('web', replaced);
  await watch.next('MODIFIED', ({ metadata }) => metadata.labels.mark === 'updated');
  const shown = async () => {
    const one = await deployments.get('web/status');
    return [imageOf(one), one.metadata.labels.mark];
  };
  t.same(await shown(), ['third', 'updated']);
  await rolledOut(2, 'third');
  const status = { readyReplicas: 0, availableReplicas: 0 };
  await deployments.patch('web/status', { metadata: { labels: { mark: 'patched-status' } }, status });
  await watch.next('MODIFIED', (one) => !one.status.readyReplicas);
  t.same(await shown(), ['third', 'updated'], 'a patch of the status changes no label');
  await rolledOut(2, 'third');
  await deployments.removeAll(chosen, { gracePeriodSeconds: 1 });
  await watch.next('DELETED');
});
