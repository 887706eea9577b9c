/**
 * Kubernetes' conformance tests of StatefulSets (apps/statefulset). Kubernetes makes a pod unhealthy by a
 * command that breaks its readiness probe. These tests write the pod's condition instead.
 */
import t, { type Test } from 'tap';
import { labels } from '../testing/objects.ts';
import type { Json } from '../testing/open-cluster.ts';
import { type Clients, openWorkloads } from '../testing/open-workloads.ts';
import {
  holdsFor,
  imageOf,
  isObserved,
  nameOf,
  selector,
  setImage,
  setSpec,
  testCollection,
  testScale,
  testStatus,
  untilReady,
  workload,
} from '../testing/workload-steps.ts';

const { test } = await openWorkloads(t);

/** Creates the StatefulSet `ss` and its Service. Returns the status when all pods are ready. */
async function start(
  { services, statefulSets, pods }: Clients,
  replicas: number,
  spec: Json = {},
): Promise<Json> {
  await services.create({ metadata: { name: 'test' }, spec: { clusterIP: 'None', selector: labels } });
  await statefulSets.create(workload('ss', { replicas, serviceName: 'test', ...spec }));
  await untilReady(pods, replicas);
  return (await statefulSets.until('ss', (set) => isObserved(set) && set.status.replicas === replicas))
    .status;
}

async function setReady(
  { pods }: Clients,
  status: 'True' | 'False',
  names?: readonly string[],
): Promise<void> {
  for (const name of names ?? (await pods.list()).map(nameOf))
    await pods.patch(`${name}/status`, { status: { conditions: [{ type: 'Ready', status }] } });
}

async function scaleUnhealthy(api: Clients, replicas: number): Promise<void> {
  await setReady(api, 'False');
  await api.statefulSets.until('ss', (set) => isObserved(set) && !set.status.readyReplicas);
  await setSpec(api.statefulSets, 'ss', { replicas });
}

const versionOf = (pod: Json): string => `${imageOf(pod)} ${pod.metadata.labels['controller-revision-hash']}`;

/** Waits until the pods have these images and revisions, and are ready. */
async function untilVersions({ pods }: Clients, versions: readonly string[]): Promise<void> {
  await pods.untilList((all) => all.map(versionOf).join() === versions.join());
  await untilReady(pods, versions.length);
}

/** Changes the image while a pod is unhealthy, heals the pod, and returns the new revision. */
async function rollOut(t: Test, api: Clients, image: string): Promise<string> {
  const { statefulSets, pods } = api;
  await setReady(api, 'False', ['ss-1']);
  await statefulSets.until('ss', ({ status }) => status.readyReplicas === 2);
  const watch = await pods.follow();
  await setImage(statefulSets, 'ss', image);
  const { currentRevision, updateRevision } = (await statefulSets.until('ss', isObserved)).status;
  t.not(currentRevision, updateRevision);
  await setReady(api, 'True', ['ss-1']);
  await untilVersions(api, Array(3).fill(`${image} ${updateRevision}`));
  await statefulSets.until('ss', ({ status }) => status.currentRevision === updateRevision);
  for (const name of ['ss-2', 'ss-1', 'ss-0']) await watch.next('DELETED', (one) => nameOf(one) === name);
  return updateRevision;
}

const title = (text: string): string => `StatefulSet Basic StatefulSet functionality ${text}`;

await test(
  title('should perform rolling updates and roll backs of template modifications'),
  async (t, api) => {
    const { currentRevision, updateRevision } = await start(api, 3);
    t.equal(currentRevision, updateRevision);
    t.same((await api.pods.list()).map(versionOf), Array(3).fill(`first ${currentRevision}`));
    await rollOut(t, api, 'second');
    t.equal(await rollOut(t, api, 'first'), currentRevision, 'the first revision is used again');
  },
);

await test(
  title('should perform canary updates and phased rolling updates of template modifications'),
  async (t, api) => {
    const { statefulSets, pods } = api;
    const strategy = (partition: number) => ({
      updateStrategy: { type: 'RollingUpdate', rollingUpdate: { partition } },
    });
    const first = await start(api, 3, strategy(3));
    t.equal(first.currentRevision, first.updateRevision);
    await setImage(statefulSets, 'ss', 'second');
    const { currentRevision, updateRevision } = (await statefulSets.until('ss', isObserved)).status;
    t.not(currentRevision, updateRevision);
    const [old, next] = [`first ${currentRevision}`, `second ${updateRevision}`];
    t.same((await pods.list()).map(versionOf), [old, old, old]);
    await setSpec(statefulSets, 'ss', strategy(2));
    await untilVersions(api, [old, old, next]);
    for (const name of ['ss-0', 'ss-2']) await pods.remove(name, { gracePeriodSeconds: 0 });
    t.same((await untilReady(pods, 3)).map(versionOf), [old, old, next], 'deleted pods keep their revisions');
    await setSpec(statefulSets, 'ss', strategy(1));
    await untilVersions(api, [old, next, next]);
    await setSpec(statefulSets, 'ss', strategy(0));
    await untilVersions(api, [next, next, next]);
    await statefulSets.until('ss', ({ status }) => status.currentRevision === updateRevision);
  },
);

await test(
  title('Scaling should happen in predictable order and halt if any stateful pod is unhealthy'),
  async (t, api) => {
    const { pods } = api;
    const stays = (count: number) => holdsFor(10, async () => (await pods.list()).length === count);
    const watch = await pods.follow(selector);
    await start(api, 1);
    await scaleUnhealthy(api, 3);
    t.ok(await stays(1), 'scaling up waits');
    await setReady(api, 'True');
    await untilReady(pods, 3);
    for (const name of ['ss-0', 'ss-1', 'ss-2']) await watch.next('ADDED', (one) => nameOf(one) === name);
    await scaleUnhealthy(api, 0);
    t.ok(await stays(3), 'scaling down waits');
    await setReady(api, 'True');
    await untilReady(pods, 0);
    for (const name of ['ss-2', 'ss-1', 'ss-0']) await watch.next('DELETED', (one) => nameOf(one) === name);
  },
);

await test(title('Burst scaling should run to completion even with unhealthy pods'), async (_, api) => {
  await start(api, 1, { podManagementPolicy: 'Parallel' });
  await scaleUnhealthy(api, 3);
  await api.pods.untilList((all) => all.length === 3);
  await setReady(api, 'True', ['ss-0']);
  await untilReady(api.pods, 3);
  await scaleUnhealthy(api, 0);
  await untilReady(api.pods, 0);
  await api.statefulSets.until('ss', (set) => isObserved(set) && set.status.replicas === 0);
});

await test(title('should have a working scale subresource'), async (t, api) => {
  await start(api, 1);
  await testScale(t, api.statefulSets, 'ss');
});

await test(title('should list, patch and delete a collection of StatefulSets'), async (t, api) => {
  const { statefulSets, pods, namespace } = api;
  await start(api, 1);
  const template = { spec: { containers: [{ name: 'added', image: 'second' }] } };
  await statefulSets.patch('ss', {
    metadata: { labels: { unique: namespace } },
    spec: { replicas: 2, template },
  });
  const patched = await statefulSets.get('ss');
  t.same([patched.spec.replicas, imageOf(patched)], [2, 'second']);
  await untilReady(pods, 2);
  await statefulSets.until('ss', isObserved);
  await testCollection(t, statefulSets, `unique=${namespace}`);
});

await test(title('should validate Statefulset Status endpoints'), async (t, api) => {
  const watch = await api.statefulSets.follow('mark=patched');
  await start(api, 1);
  await api.statefulSets.patch('ss', { metadata: { labels: { mark: 'patched' } } });
  await testStatus(t, api.statefulSets, 'ss', watch);
});
