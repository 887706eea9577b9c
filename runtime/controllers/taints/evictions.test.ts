import t from 'tap';
import type { ApiObject } from '../../apiserver/objects/object-bytes.ts';
import { isSet } from '../../apiserver/objects/read-path.ts';
import { until } from '../../testing/until.ts';
import { resources } from '../client/places.ts';
import { isReady } from '../machinery/pod-state.ts';
import { fakeClock } from '../testing/fake-clock.ts';
import { markReady } from '../testing/fake-nodes.ts';
import { namespaceOf, openCluster, runControllers, runWorkloads } from '../testing/open-cluster.ts';

t.test('a pod of a dead machine is replaced when its toleration has run out', async (t) => {
  const cluster = await openCluster(t);
  const { client } = cluster;
  const clock = fakeClock();
  let isOnline = true;
  // The cluster needs a second node, because no pod is evicted while all nodes seem lost.
  const other = { id: 'o', name: 'other', isOnline: true };
  runControllers(t, cluster, { clock, members: () => [{ id: 'm', name: 'n', isOnline }, other] });
  runWorkloads(t, cluster, { clock });
  /** Advances the clock until `check` succeeds. */
  const later = <T>(what: string, check: () => Promise<T | null | false>) =>
    until(what, async () => {
      await clock.advance(1000);
      return await check();
    });
  const system = { ...resources.namespaces, namespace: '', name: 'kube-system' };
  await later('the namespace kube-system exists', () => client.find(system));
  await client.create(resources.namespaces, namespaceOf('d'));
  await client.create(resources.nodes, { kind: 'Node', apiVersion: 'v1', metadata: { name: 'n' } });
  const ready = { conditions: [{ type: 'Ready', status: 'True' }] };
  await client.create(resources.nodes, {
    kind: 'Node',
    apiVersion: 'v1',
    metadata: { name: 'other' },
    status: ready,
  });
  const node = { ...resources.nodes, namespace: '', name: 'n', subresource: 'status' };
  await client.patch(node, { kind: 'merge', body: { status: ready } });
  const labels = { app: 'web' };
  const key = 'node.kubernetes.io/unreachable';
  const unreachable = { key, operator: 'Exists', effect: 'NoExecute', tolerationSeconds: 60 };
  const containers = [{ name: 'c', image: 'i' }];
  await client.create(resources.replicaSets, {
    kind: 'ReplicaSet',
    apiVersion: 'apps/v1',
    metadata: { name: 'web', namespace: 'd' },
    spec: {
      replicas: 1,
      selector: { matchLabels: labels },
      template: { metadata: { labels }, spec: { nodeName: 'n', containers, tolerations: [unreachable] } },
    },
  });
  const pods = async () => (await client.list({ ...resources.pods, namespace: 'd' })).items;
  const [first] = (await later('there is a pod', async () => {
    const found = await pods();
    return found.length === 1 && found;
  })) as readonly [ApiObject];
  const { name = '', uid } = first.metadata;
  const place = { ...resources.pods, namespace: 'd', name };
  await markReady(client, first, '10.42.0.1');
  await clock.advance(100_000);
  t.ok(isReady(await client.get(place)));
  isOnline = false;
  const beganMs = clock.now();
  await later('the pod is not ready', async () => !isReady(await client.get(place)));
  await later('there is another pod', async () => (await pods()).length === 2);
  t.ok(clock.now() - beganMs >= 60_000);
  const deleted = (await pods()).filter(({ metadata }) => isSet(metadata, 'deletionTimestamp'));
  t.same(
    deleted.map(({ metadata }) => metadata.uid),
    [uid],
  );
});
