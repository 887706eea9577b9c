import t from 'tap';
import { listAt } from '../../api/objects/read-path.ts';
import { resources } from '../../client/object-ref.ts';
import { namespaceOf, runControllers } from '../testing/open-cluster.ts';
import { openVirtualCluster, until } from '../testing/virtual-time.ts';

const ref = { ...resources.namespaces, namespace: '', name: 'gone' };

t.test('startControllers deletes all objects in a namespace, and then the namespace itself', async (t) => {
  const cluster = await openVirtualCluster(t);
  const { client, faults } = cluster;
  const { warnings } = runControllers(t, cluster);
  await client.create(resources.namespaces, namespaceOf('gone'));
  await client.create(resources.namespaces, namespaceOf('stays'));
  const map = (namespace: string, name: string, more: object = {}) =>
    client.create(resources.configMaps, {
      kind: 'ConfigMap',
      apiVersion: 'v1',
      metadata: { name, namespace, ...more },
    });
  for (let count = 0; count < 20; count += 1) await map('gone', `m-${count}`);
  await map('gone', 'held', { finalizers: ['example.com/f'] });
  await map('stays', 'm');
  await client.create(
    { group: 'apps', version: 'v1', resource: 'deployments' },
    {
      kind: 'Deployment',
      apiVersion: 'apps/v1',
      metadata: { name: 'd', namespace: 'gone' },
      spec: {
        selector: { matchLabels: { a: 'b' } },
        template: { metadata: { labels: { a: 'b' } }, spec: { containers: [{ name: 'c', image: 'i' }] } },
      },
    },
  );
  await client.remove(ref);
  const held = await until('the status reports the finalizer that remains', async () => {
    const namespace = await client.get(ref);
    const found = listAt(namespace, 'status', 'conditions').find(
      (one) => (one as { type: string }).type === 'NamespaceFinalizersRemaining',
    ) as { status: string; message: string } | undefined;
    return found?.status === 'True' ? found : null;
  });
  t.match(held.message, /: example\.com\/f in 1 resource instances$/);
  const { items } = await client.list({ ...resources.configMaps, namespace: 'gone' });
  t.same(
    items.map(({ metadata }) => metadata.name),
    ['held'],
  );
  await client.patch(
    { ...resources.configMaps, namespace: 'gone', name: 'held' },
    { kind: 'merge', body: { metadata: { finalizers: null } } },
  );
  await until('the namespace is deleted', async () => (await client.find(ref)) === null);
  t.ok(await client.find({ ...resources.configMaps, namespace: 'stays', name: 'm' }));
  t.same([warnings, faults], [[], []]);
});
