import t from 'tap';
import { timeOf } from '../../../base/clock.ts';
import type { ApiObject } from '../../api/objects/object-bytes.ts';
import type { ApiClient } from '../../client/api-client.ts';
import { resources } from '../../client/object-ref.ts';
import { runFakeNodes } from '../testing/fake-nodes.ts';
import { namespaceOf, runControllers, runWorkloads } from '../testing/open-cluster.ts';
import { clock, openVirtualCluster, until } from '../testing/virtual-time.ts';
import { nodeOf } from './daemon-pod.ts';

const ref = { ...resources.daemonSets, namespace: 'd', name: 'agent' };

function daemonSet(image: string): ApiObject {
  const labels = { app: 'agent' };
  const template = { metadata: { labels }, spec: { containers: [{ name: 'c', image }] } };
  return {
    kind: 'DaemonSet',
    apiVersion: 'apps/v1',
    metadata: { name: 'agent', namespace: 'd' },
    spec: { selector: { matchLabels: labels }, template },
  };
}

/**
 * Creates a node and reports it as ready, which removes the taint of a new node. The pods of a DaemonSet do
 * not tolerate this taint.
 */
async function addNode(client: ApiClient, name: string): Promise<void> {
  await client.create(resources.nodes, { kind: 'Node', apiVersion: 'v1', metadata: { name }, spec: {} });
  const now = timeOf(clock.wallNow());
  const ready = { type: 'Ready', status: 'True', lastHeartbeatTime: now, lastTransitionTime: now };
  const status = { ...resources.nodes, namespace: '', name, subresource: 'status' };
  await client.patch(status, { kind: 'strategic', body: { status: { conditions: [ready] } } });
}

/** Waits until exactly these nodes have a ready pod with this image. */
async function runsOn(client: ApiClient, image: string, names: readonly string[]): Promise<ApiObject> {
  return await until(`${names} run ${image}`, async () => {
    const { items } = await client.list({ ...resources.pods, namespace: 'd' });
    const isRight = items.every((pod) => JSON.stringify(pod.spec).includes(`"image":"${image}"`));
    const set = await client.get(ref);
    const { numberReady, updatedNumberScheduled } = set.status ?? {};
    const isReady = numberReady === names.length && updatedNumberScheduled === names.length;
    return isRight && isReady && items.map(nodeOf).sort().join() === names.join() && set;
  });
}

t.test('a DaemonSet gets one pod for each node, and replaces them one after the other', async (t) => {
  const cluster = await openVirtualCluster(t);
  const { client, faults } = cluster;
  const { warnings } = runControllers(t, cluster);
  const workloads = runWorkloads(t, cluster);
  runFakeNodes(t, client);
  await client.create(resources.namespaces, namespaceOf('d'));
  for (const name of ['a', 'b', 'c']) await addNode(client, name);
  await client.create(resources.daemonSets, daemonSet('agent:1'));
  const first = await runsOn(client, 'agent:1', ['a', 'b', 'c']);
  t.match(first.status, { desiredNumberScheduled: 3, currentNumberScheduled: 3, numberAvailable: 3 });

  await addNode(client, 'd');
  await runsOn(client, 'agent:1', ['a', 'b', 'c', 'd']);
  const taints = [{ key: 'example.com/off', effect: 'NoExecute' }];
  const tainted = { ...resources.nodes, namespace: '', name: 'd' };
  await client.patch(tainted, { kind: 'merge', body: { spec: { taints } } });
  await runsOn(client, 'agent:1', ['a', 'b', 'c']);

  const update = { spec: daemonSet('agent:2').spec };
  await client.patch(ref, { kind: 'merge', body: update });
  await runsOn(client, 'agent:2', ['a', 'b', 'c']);
  const revisions = async () =>
    (await client.list({ ...resources.controllerRevisions, namespace: 'd' })).items
      .map(({ revision }) => revision)
      .sort();
  t.same(await revisions(), [1, 2]);

  // `kubectl rollout undo` applies the data of an old revision as a patch.
  const { items } = await client.list({ ...resources.controllerRevisions, namespace: 'd' });
  const old = items.find(({ revision }) => revision === 1);
  await client.patch(ref, { kind: 'strategic', body: old?.data as object });
  await runsOn(client, 'agent:1', ['a', 'b', 'c']);
  t.same(await revisions(), [2, 3], 'the old revision is the newest one again');
  t.same([warnings, workloads.warnings, faults], [[], [], []]);
});
