/**
 * Kubernetes' conformance tests of StatefulSets (apps/statefulset). Kubernetes makes a pod unhealthy by a
 * command that breaks its readiness probe. These tests write the pod's condition instead.
 */
import t, { type Test } from 'tap';
import { until } from '../../../../testing/until.ts';
import { listAllAndReplay, testStatusChanges } from '../testing/apps-steps.ts';
import { labels, strategic } from '../testing/objects.ts';
import type { Json } from '../testing/open-cluster.ts';
import { type Clients, openWorkloads } from '../testing/open-workloads.ts';
import {
  holdsFor,
  imageOf,
  isObserved,
  isReady,
  nameOf,
  selector,
  setImage,
  setSpec,
  testCollection,
  testScale,
  workload,
} from '../testing/workload-steps.ts';

const { cluster, test: testInNamespace } = await openWorkloads(t);

/** Also creates the Service before the test, and scales down and deletes the StatefulSet after it. */
function test(title: string, run: (t: Test, api: Clients) => Promise<void>) {
  return testInNamespace(`StatefulSet Basic StatefulSet functionality ${title}`, async (t, api) => {
    const ports = [{ name: 'http', port: 80, protocol: 'TCP' }];
    await api.services.create({
      metadata: { name: 'test' },
      spec: { clusterIP: 'None', selector: labels, ports },
    });
    await run(t, api);
    for (const set of await api.statefulSets.list()) {
      await scaleToZero(api);
      await untilCount(api, 'replicas', 0);
      await api.statefulSets.remove(nameOf(set), { orphanDependents: false });
    }
  });
}

/** Creates the StatefulSet `ss`, and waits until its pods are ready. They have the default grace period. */
async function start(api: Clients, replicas: number, more: Json = {}): Promise<void> {
  const readinessProbe = {
    httpGet: { path: '/index.html', port: 80 },
    periodSeconds: 1,
    successThreshold: 1,
    failureThreshold: 1,
  };
  const fields = { replicas, serviceName: 'test', updateStrategy: { type: 'RollingUpdate' }, ...more };
  const { spec } = workload('ss', fields, { readinessProbe });
  spec.template.spec.terminationGracePeriodSeconds = undefined;
  await api.statefulSets.create({ metadata: { name: 'ss' }, spec });
  await untilRunning(api, replicas);
}

/** Waits until `count` pods run, and all or none of them are ready. There must never be more pods. */
async function untilRunning({ pods }: Clients, count: number, ready = true): Promise<void> {
  const isAsWanted = (one: Json) => one.status.phase === 'Running' && isReady(one) === ready;
  const { length } = await pods.untilList(
    (all) => all.length > count || (all.length === count && all.every(isAsWanted)),
    selector,
  );
  if (length > count) throw new Error(`there are ${length} pods instead of ${count}`);
}

interface State {
  readonly set: Json;
  readonly pods: readonly Json[];
}

/** Reads the StatefulSet and then its pods, until the condition holds. */
function untilState({ statefulSets, pods }: Clients, holds: (state: State) => boolean): Promise<State> {
  return until(`the StatefulSet: ${holds}`, async () => {
    const state = { set: await statefulSets.get('ss'), pods: await pods.list(selector) };
    return holds(state) && state;
  });
}

/** Waits until the controller has seen the last change, and returns the status. */
async function untilObserved(api: Clients): Promise<Json> {
  return (await untilState(api, ({ set }) => isObserved(set))).set.status;
}

function untilCount({ statefulSets }: Clients, field: string, count: number): Promise<Json> {
  return statefulSets.until('ss', (set) => isObserved(set) && (set.status[field] ?? 0) === count);
}

async function scaleToZero({ statefulSets, pods }: Clients): Promise<void> {
  await setSpec(statefulSets, 'ss', { replicas: 0 });
  await pods.untilList((all) => all.length === 0, selector);
}

/** Default: all pods. A pod may be gone before its turn, because the controller reacts to the others. */
async function setReady({ pods }: Clients, ready: boolean, names?: readonly string[]): Promise<void> {
  const status = { conditions: [{ type: 'Ready', status: ready ? 'True' : 'False' }] };
  for (const name of names ?? (await pods.list(selector)).map(nameOf)) {
    const { code, text } = await cluster.patch(`${pods.path}/${name}/status`, { status }, strategic);
    if (code !== 200 && code !== 404) throw new Error(`${code} ${text}`);
  }
}

/** Makes the only pod unhealthy, and asks for three pods. */
async function growUnhealthy(api: Clients): Promise<void> {
  await setReady(api, false);
  await untilRunning(api, 1, false);
  await untilCount(api, 'readyReplicas', 0);
  await setSpec(api.statefulSets, 'ss', { replicas: 3 });
}

/** Makes all three pods unhealthy, and asks for no pods. */
async function shrinkUnhealthy(api: Clients): Promise<void> {
  await setReady(api, false);
  await untilCount(api, 'readyReplicas', 0);
  await untilRunning(api, 3, false);
  await setSpec(api.statefulSets, 'ss', { replicas: 0 });
}

function stays({ pods }: Clients, count: number): Promise<boolean> {
  return holdsFor(10, async () => (await pods.list(selector)).length === count);
}

const revisionOf = ({ metadata }: Json): string => metadata.labels['controller-revision-hash'];
const versionOf = (pod: Json): string => `${imageOf(pod)} ${revisionOf(pod)}`;
const isFinished = ({ status }: Json): boolean => status.currentRevision === status.updateRevision;

/** Starts three pods, checks that they have the only revision, and returns it. */
async function startThree(t: Test, api: Clients, spec: Json = {}): Promise<string> {
  await start(api, 3, spec);
  const { currentRevision, updateRevision } = await untilObserved(api);
  t.equal(currentRevision, updateRevision);
  t.same((await api.pods.list(selector)).map(versionOf), Array(3).fill(`first ${currentRevision}`));
  return currentRevision;
}

/** Changes the image while a pod is unhealthy, heals the pod, and returns the new revision. */
async function rollOut(t: Test, api: Clients, image: string): Promise<string> {
  const setSecond = async (ready: boolean): Promise<void> => {
    await setReady(api, ready, ['ss-1']);
    await untilState(api, ({ pods }) => pods.some((one) => nameOf(one) === 'ss-1' && isReady(one) === ready));
  };
  await setSecond(false);
  const watch = await api.pods.follow();
  await setImage(api.statefulSets, 'ss', image);
  const { currentRevision, updateRevision } = await untilObserved(api);
  t.not(currentRevision, updateRevision);
  await api.pods.list(selector);
  await setSecond(true);
  const done = await untilState(api, ({ set, pods }) => pods.length >= 3 && isFinished(set));
  t.equal(done.set.status.currentRevision, updateRevision);
  t.same(done.pods.map(versionOf), Array(3).fill(`${image} ${updateRevision}`));
  for (const name of ['ss-2', 'ss-1', 'ss-0']) await watch.next('DELETED', (one) => nameOf(one) === name);
  return updateRevision;
}

await test('should perform rolling updates and roll backs of template modifications', async (t, api) => {
  const first = await startThree(t, api);
  await rollOut(t, api, 'second');
  t.equal(await rollOut(t, api, 'first'), first, 'the first revision is used again');
});

await test('should perform canary updates and phased rolling updates of template modifications', async (t, api) => {
  const { statefulSets } = api;
  const strategy = (partition: number) => ({
    updateStrategy: { type: 'RollingUpdate', rollingUpdate: { partition } },
  });
  /** Sets the partition, and waits until the pods from this ordinal on have the new revision. */
  const updateFrom = async (partition: number): Promise<State> => {
    await setSpec(statefulSets, 'ss', strategy(partition));
    return await untilState(api, ({ set, pods }) => {
      const isUpdated = pods.slice(partition).every((one) => revisionOf(one) === set.status.updateRevision);
      return pods.length >= 3 && isUpdated && (partition > 0 || isFinished(set));
    });
  };
  const versions = async () => (await api.pods.list(selector)).map(versionOf);
  await startThree(t, api, strategy(3));
  await setImage(statefulSets, 'ss', 'second');
  const { currentRevision, updateRevision } = await untilObserved(api);
  t.not(currentRevision, updateRevision);
  const [old, next] = [`first ${currentRevision}`, `second ${updateRevision}`];
  t.same(await versions(), [old, old, old]);
  t.same((await updateFrom(2)).pods.map(versionOf), [old, old, next]);
  for (const name of ['ss-0', 'ss-2']) await api.pods.remove(name, { gracePeriodSeconds: 0 });
  await untilRunning(api, 3);
  t.equal((await statefulSets.get('ss')).spec.updateStrategy.rollingUpdate.partition, 2);
  t.same(await versions(), [old, old, next], 'deleted pods keep their revisions');
  t.same((await updateFrom(1)).pods.map(versionOf), [old, next, next]);
  const done = await updateFrom(0);
  t.same(done.pods.map(versionOf), [next, next, next]);
  t.equal(done.set.status.currentRevision, updateRevision);
});

await test('Scaling should happen in predictable order and halt if any stateful pod is unhealthy', async (t, api) => {
  const up = await api.pods.follow(selector);
  await start(api, 1);
  await growUnhealthy(api);
  t.ok(await stays(api, 1), 'scaling up waits');
  await setReady(api, true);
  await untilRunning(api, 3);
  for (const name of ['ss-0', 'ss-1', 'ss-2']) await up.next('ADDED', (one) => nameOf(one) === name);
  const down = await api.pods.follow(selector);
  await shrinkUnhealthy(api);
  t.ok(await stays(api, 3), 'scaling down waits');
  await setReady(api, true);
  await scaleToZero(api);
  for (const name of ['ss-2', 'ss-1', 'ss-0']) await down.next('DELETED', (one) => nameOf(one) === name);
});

await test('Burst scaling should run to completion even with unhealthy pods', async (t, api) => {
  await start(api, 1, { podManagementPolicy: 'Parallel' });
  await growUnhealthy(api);
  await api.pods.untilList((all) => all.length === 3, selector);
  t.ok(await stays(api, 3), 'scaling up does not wait');
  await setReady(api, true);
  await untilRunning(api, 3);
  await shrinkUnhealthy(api);
  await api.pods.untilList((all) => all.length === 0, selector);
  t.ok(await stays(api, 0), 'scaling down does not wait');
  await setReady(api, true);
  await scaleToZero(api);
  await untilCount(api, 'replicas', 0);
});

await test('should have a working scale subresource', async (t, api) => {
  await start(api, 1);
  await untilObserved(api);
  await testScale(t, api.statefulSets, 'ss');
});

await test('should list, patch and delete a collection of StatefulSets', async (t, api) => {
  const { statefulSets, namespace } = api;
  await start(api, 1);
  await untilObserved(api);
  // Kubernetes' test spells the grace period with a capital letter, which makes it an unknown field.
  const template = {
    spec: { TerminationGracePeriodSeconds: 1, containers: [{ name: 'added', image: 'second' }] },
  };
  await statefulSets.patch('ss', {
    metadata: { labels: { unique: namespace } },
    spec: { replicas: 2, template },
  });
  const patched = await statefulSets.get('ss');
  t.same([patched.spec.replicas, imageOf(patched)], [2, 'second']);
  await untilRunning(api, 2);
  await untilObserved(api);
  await testCollection(t, statefulSets, `unique=${namespace}`);
});

await test('should validate Statefulset Status endpoints', async (t, api) => {
  const { replay } = await listAllAndReplay(cluster, api.statefulSets, 'mark=patched');
  await start(api, 1);
  await untilObserved(api);
  await api.statefulSets.patch('ss', { metadata: { labels: { mark: 'patched' } } });
  await testStatusChanges(t, api.statefulSets, 'ss', { replay });
});
