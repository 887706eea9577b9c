import t from 'tap';
import { resources } from '../../client/object-ref.ts';
import { namespaceOf, runControllers } from '../testing/open-cluster.ts';
import { clock, openVirtualCluster, until } from '../testing/virtual-time.ts';

t.test('startControllers deletes the pods of a node that has been missing for 40 s', async (t) => {
  const cluster = await openVirtualCluster(t);
  const { client } = cluster;
  const { warnings, stop } = runControllers(t, cluster);
  const namespace = { ...resources.namespaces, namespace: '', name: 'kube-system' };
  await until('the namespace kube-system exists', () => client.find(namespace));
  await client.create(resources.namespaces, namespaceOf('d'));
  const nodeRef = { ...resources.nodes, namespace: '', name: 'gone' };
  for (const name of ['gone', 'stays']) {
    await client.create(resources.nodes, { kind: 'Node', apiVersion: 'v1', metadata: { name } });
    await client.create(resources.pods, {
      kind: 'Pod',
      apiVersion: 'v1',
      metadata: { name: `on-${name}`, namespace: 'd' },
      spec: { nodeName: name, containers: [{ name: 'c', image: 'i' }] },
    });
  }
  await client.remove(nodeRef);
  const removedAtMilliseconds = clock.now();
  const pod = { ...resources.pods, namespace: 'd', name: 'on-gone' };
  await until('the pod is deleted', async () => (await client.find(pod)) === null);
  t.ok(clock.now() - removedAtMilliseconds >= 40_000);
  t.ok(await client.find({ ...pod, name: 'on-stays' }));
  await stop();
  t.same(warnings, []);
});
