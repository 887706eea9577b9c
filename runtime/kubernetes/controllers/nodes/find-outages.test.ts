import t from 'tap';
import { listAt, stringAt } from '../../api/objects/read-path.ts';
import { refIn, resources } from '../../client/object-ref.ts';
import { runControllers } from '../testing/open-cluster.ts';
import { openVirtualCluster, until } from '../testing/virtual-time.ts';
import { findOutages } from './find-outages.ts';

/** @param zones a text for each zone, with `x` for a lost node and `o` for a healthy node */
function outagesOf(zones: Readonly<Record<string, string>>): readonly string[] {
  const nodes = Object.entries(zones).flatMap(([zone, text]) =>
    [...text].map((one) => ({ zone, isLost: one === 'x' })),
  );
  return [...findOutages(nodes)];
}

t.test('findOutages finds the zones in which most nodes are lost', async (t) => {
  t.same(outagesOf({ a: 'xxo' }), [], 'two lost nodes are not an outage');
  t.same(outagesOf({ a: 'xxxooo' }), []);
  t.same(outagesOf({ a: 'xxxoo', b: 'xoo' }), ['a']);
  t.same(outagesOf({ a: 'xxx', b: 'oo' }), [], 'the pods of a lost zone move to another one');
  t.same(outagesOf({ a: 'xx', b: 'x' }), ['a', 'b']);
});

t.test('lost nodes keep their pods during an outage, and an event says why', async (t) => {
  const cluster = await openVirtualCluster(t);
  const { client } = cluster;
  const names = ['a', 'b', 'c', 'd', 'e'];
  let offline = ['a'];
  const members = () => names.map((name) => ({ id: name, name, isOnline: !offline.includes(name) }));
  runControllers(t, cluster, { members });
  const status = { conditions: [{ type: 'Ready', status: 'True' }] };
  for (const name of names)
    await client.create(resources.nodes, { kind: 'Node', apiVersion: 'v1', metadata: { name }, status });
  const tainted = (expected: Readonly<Record<string, string>>) =>
    until(`the taints are ${JSON.stringify(expected)}`, async () => {
      const { items } = await client.list({ ...resources.nodes, namespace: '' });
      return items.every((node) => {
        const effects = listAt(node, 'spec', 'taints').map((taint) => stringAt(taint, 'effect'));
        return effects.join(' ') === (expected[node.metadata.name ?? ''] ?? '');
      });
    });
  await tainted({ a: 'NoSchedule NoExecute' });
  offline = ['a', 'b', 'c'];
  await tainted({ a: 'NoSchedule', b: 'NoSchedule', c: 'NoSchedule' });
  const readEvents = async () => {
    const { items } = await client.list({ ...resources.events, namespace: 'default' });
    return items.filter(({ reason }) => reason === 'EvictionPaused');
  };
  const explained = () =>
    until(
      'each lost node has an event',
      async () => {
        return (
          new Set((await readEvents()).map((event) => stringAt(event, 'involvedObject', 'name'))).size === 3
        );
      },
      3_600,
    );
  await explained();
  // The events return after they have expired.
  for (const { metadata } of await readEvents()) await client.remove(refIn(resources.events, metadata));
  await explained();
  offline = ['a', 'b'];
  await client.patch(
    { ...resources.nodes, namespace: '', name: 'c', subresource: 'status' },
    { kind: 'merge', body: { status } },
  );
  await tainted({ a: 'NoSchedule NoExecute', b: 'NoSchedule NoExecute' });
  t.pass('the evictions continue after the outage');
});
