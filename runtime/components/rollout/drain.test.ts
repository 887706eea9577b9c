/** Drains a node against the real controllers of workloads. */

import t, { type Test } from 'tap';
import { createLog } from '../../base/logging/log.ts';
import type { ApiObject } from '../../kubernetes/api/objects/object-bytes.ts';
import { stringAt } from '../../kubernetes/api/objects/read-path.ts';
import { replicationAnnotation } from '../../kubernetes/api/objects/replication-annotation.ts';
import { openInformers } from '../../kubernetes/client/machinery/informers.ts';
import { isActive, isReady } from '../../kubernetes/client/machinery/pod-state.ts';
import { refIn, resources } from '../../kubernetes/client/object-ref.ts';
import { markReady } from '../../kubernetes/controllers/testing/fake-nodes.ts';
import {
  namespaceOf,
  runControllers,
  runWorkloads,
} from '../../kubernetes/controllers/testing/open-cluster.ts';
import { clock, openVirtualCluster, until } from '../../kubernetes/controllers/testing/virtual-time.ts';
import { endSurges, movePods, observeDrain } from './run-drain.ts';
import { type Drain, newDrain } from './turn.ts';

const rules = { drainMilliseconds: 900_000, isStrict: false, settleMilliseconds: 0 };

/** Starts a Deployment on the node `a`. */
async function openDrain(
  t: Test,
  spec: { replicas: number; strategy?: object },
  nodes = ['a', 'b'],
  volumes: object[] = [],
) {
  const cluster = await openVirtualCluster(t);
  const { client } = cluster;
  runControllers(t, cluster);
  runWorkloads(t, cluster);
  const ending = new AbortController();
  t.teardown(() => ending.abort());
  const informers = openInformers({
    client,
    clock,
    random: () => 0,
    log: createLog(() => {}),
    signal: ending.signal,
  });
  await client.create(resources.namespaces, namespaceOf('d'));
  for (const name of nodes)
    await client.create(resources.nodes, { kind: 'Node', apiVersion: 'v1', metadata: { name } });
  const labels = { app: 'web' };
  const template = {
    metadata: { labels },
    spec: { volumes, tolerations: [{ operator: 'Exists' }], containers: [{ name: 'c', image: 'web:1' }] },
  };
  await client.create(resources.deployments, {
    kind: 'Deployment',
    apiVersion: 'apps/v1',
    metadata: { name: 'web', namespace: 'd' },
    spec: { selector: { matchLabels: labels }, template, ...spec },
  } as ApiObject);
  const list = async (): Promise<readonly ApiObject[]> =>
    (await client.list({ ...resources.pods, namespace: 'd' })).items;
  const startOn = async (name: string): Promise<void> => {
    for (const pod of (await list()).filter((one) => !isReady(one))) {
      const binding = {
        kind: 'Binding',
        apiVersion: 'v1',
        metadata: { name: pod.metadata.name ?? '' },
        target: { name },
      };
      await client.post({ ...refIn(resources.pods, pod.metadata), subresource: 'binding' }, binding);
      await markReady(client, pod, '10.42.0.1');
    }
  };
  await until('the pods exist', async () => (await list()).length === spec.replicas);
  await startOn('a');
  const departure: Drain = { node: 'a', version: '2', before: 'unknown', ...newDrain };
  /**
   * Drains as far as possible. Returns the nodes of the pods, with `-` for a new one, and whether it is over.
   */
  const drain = async (): Promise<string> => {
    let podsLeft = 0;
    for (let round = 0; round < 3; round += 1) {
      const end = clock.now() + 2_000;
      await until('the controllers have acted', () => clock.now() > end);
      const plan = await observeDrain(informers, departure, { rules, phaseMilliseconds: 0 });
      [departure.moved, podsLeft] = [plan.moved, plan.podsLeft];
      await movePods(client, plan);
      for (const pod of await list())
        if (!isActive(pod)) await client.remove(refIn(resources.pods, pod.metadata), { graceSeconds: 0 });
    }
    const places = (await list()).map((pod) => stringAt(pod, 'spec', 'nodeName') || '-');
    return `${places.sort().join('')} ${podsLeft === 0 ? 'done' : 'waits'}`;
  };
  return { client, departure, list, drain, startOn };
}

t.test('the only pod of a Deployment stays until its replacement is ready', async (t) => {
  const { drain, startOn } = await openDrain(t, { replicas: 1 });
  t.equal(await drain(), '-a waits');
  await startOn('b');
  t.equal(await drain(), 'b done');
});

t.test('pods move one at a time, and the restart waits for the last replacement', async (t) => {
  const { drain, startOn } = await openDrain(t, { replicas: 2 });
  for (const expected of ['-a waits', '-b waits', 'bb done']) {
    t.equal(await drain(), expected);
    await startOn('b');
  }
});

t.test('a Deployment with Recreate never has two pods, and a broken one is not waited for', async (t) => {
  const { drain, departure } = await openDrain(t, { replicas: 1, strategy: { type: 'Recreate' } });
  t.equal(await drain(), '- waits');
  departure.before = { baseline: { 'Deployment d/web': 'warning' }, offline: [], foreign: {} };
  t.equal(await drain(), '- done');
});

t.test('a cancelled drain takes its additional pod back', async (t) => {
  const { client, drain, list } = await openDrain(t, { replicas: 1 });
  await drain();
  await endSurges(client, await list());
  await until('one pod remains', async () => (await list()).length === 1);
  t.strictSame((await list()).map(isReady), [true]);
});

t.test('a pod that no other machine can take serves until the restart', async (t) => {
  t.equal(await (await openDrain(t, { replicas: 1 }, ['a'])).drain(), 'a done');
});

t.test('pods that share a replicated volume leave together, or not at all', async (t) => {
  const volumes = [{ name: 'v', persistentVolumeClaim: { claimName: 'v' } }];
  const { client, drain, startOn } = await openDrain(t, { replicas: 2 }, ['a', 'b'], volumes);
  const metadata = { name: 'v', namespace: 'd' };
  const object = (kind: string, spec: object, more = {}): ApiObject => ({
    kind,
    apiVersion: 'v1',
    metadata,
    spec,
    ...more,
  });
  const [accessModes, size] = [['ReadWriteMany'], { storage: '1Gi' }];
  const annotations = { [replicationAnnotation]: '{"copies":[]}' };
  const source = { accessModes, capacity: size, hostPath: { path: '/v' } };
  await client.create(
    resources.persistentVolumes,
    object('PersistentVolume', source, { metadata: { name: 'v', annotations } }),
  );
  await client.create(
    resources.persistentVolumeClaims,
    object('PersistentVolumeClaim', { accessModes, resources: { requests: size }, volumeName: 'v' }),
  );
  await client.create(
    resources.pods,
    object('Pod', { nodeName: 'a', volumes, containers: [{ name: 'c', image: 'i' }] }),
  );
  t.equal(await drain(), 'aaa done', 'a pod without a controller keeps the others');
  const budgets = resources.podDisruptionBudgets;
  await client.create(
    budgets,
    object('PodDisruptionBudget', { minAvailable: 2, selector: {} }, { apiVersion: 'policy/v1' }),
  );
  await client.remove(refIn(resources.pods, metadata), { graceSeconds: 0 });
  t.equal(await drain(), 'aa waits');
  await client.patch(refIn(budgets, metadata), { kind: 'merge', body: { spec: { minAvailable: 1 } } });
  t.equal(await drain(), '-- waits');
  await startOn('b');
  t.equal(await drain(), 'bb done');
});
