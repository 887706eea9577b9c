import t, { type Test } from 'tap';
import type { ApiObject } from '../../api/objects/object-bytes.ts';
import { listAt } from '../../api/objects/read-path.ts';
import type { OwnerReference } from '../../api/schemas/generated/types/meta-v1.ts';
import { resources } from '../../client/object-ref.ts';
import { namespaceOf, runControllers } from '../testing/open-cluster.ts';
import { openVirtualCluster, until } from '../testing/virtual-time.ts';

async function open(t: Test) {
  const cluster = await openVirtualCluster(t);
  const { client } = cluster;
  const { warnings } = runControllers(t, cluster);
  await client.create(resources.namespaces, namespaceOf('d'));
  await client.create(resources.namespaces, namespaceOf('e'));
  const ref = (name: string, namespace = 'd') => ({ ...resources.configMaps, namespace, name });
  const make = (
    name: string,
    ownerReferences: readonly OwnerReference[] = [],
    namespace = 'd',
  ): Promise<ApiObject> =>
    client.create<unknown>(resources.configMaps, {
      kind: 'ConfigMap',
      apiVersion: 'v1',
      metadata: { name, namespace, ownerReferences },
    });
  const isGone = async (name: string) => (await client.find(ref(name))) === null;
  return { ...cluster, warnings, ref, make, isGone };
}

function ownedBy({ metadata: { name = '', uid = '' } }: ApiObject, more: object = {}): OwnerReference {
  return { apiVersion: 'v1', kind: 'ConfigMap', name, uid, ...more };
}

t.test('runGarbageCollection deletes an object without remaining owners, and its dependents', async (t) => {
  const { client, make, ref, isGone, warnings, faults } = await open(t);
  const [one, two] = [await make('one'), await make('two')];
  const child = await make('child', [ownedBy(one), ownedBy(two)]);
  await make('grandchild', [ownedBy(child)]);
  await client.remove(ref('one'));
  await until('the child has only one owner reference left', async () => {
    const owners = listAt((await client.get(ref('child'))).metadata, 'ownerReferences');
    return owners.length === 1;
  });
  t.notOk(await isGone('grandchild'));
  await client.remove(ref('two'));
  await until(
    'the child and the grandchild are deleted',
    async () => (await isGone('child')) && (await isGone('grandchild')),
  );
  t.same([warnings, faults], [[], []]);
});

t.test('runGarbageCollection deletes objects whose owner never existed', async (t) => {
  const { client, make, isGone } = await open(t);
  const owner = await make('owner');
  await make('stays', [ownedBy(owner)]);
  await make('wrong-uid', [ownedBy(owner, { uid: 'another' })]);
  await make('wrong-name', [ownedBy(owner, { name: 'another' })]);
  await make('wrong-namespace', [ownedBy(owner)], 'e');
  await make('unknown-kind', [ownedBy(owner, { kind: 'Nonsense', uid: 'n' })]);
  const role = { kind: 'ClusterRole', apiVersion: 'rbac.authorization.k8s.io/v1', rules: [] };
  const metadata = { name: 'of-a-namespace', ownerReferences: [ownedBy(owner, { uid: 'u' })] };
  await client.create<unknown>(resources.clusterRoles, { ...role, metadata });
  await until('the three objects with wrong references are deleted', async () => {
    const other = await client.find({ ...resources.configMaps, namespace: 'e', name: 'wrong-namespace' });
    return (await isGone('wrong-uid')) && (await isGone('wrong-name')) && other === null;
  });
  t.notOk(await isGone('stays'));
  t.notOk(await isGone('unknown-kind'), 'an object whose owner has an unknown kind is kept');
  t.ok(
    await client.find({ ...resources.clusterRoles, namespace: '', name: 'of-a-namespace' }),
    'a cluster-scoped object is kept if its owner reference names a namespaced kind',
  );
});

t.test('a foreground deletion is completed when all blocking dependents are deleted', async (t) => {
  const { client, make, ref, isGone } = await open(t);
  const owner = await make('owner');
  const child = await make('child', [ownedBy(owner, { blockOwnerDeletion: true })]);
  await make('grandchild', [ownedBy(child, { blockOwnerDeletion: true })]);
  const held = { metadata: { finalizers: ['example.com/f'] } };
  await client.patch(ref('grandchild'), { kind: 'merge', body: held });
  await make('bystander', [ownedBy(owner)]);
  await client.remove(ref('owner'), { propagation: 'Foreground' });
  await until('the dependent that does not block is deleted', () => isGone('bystander'));
  await until('the grandchild is being deleted', async () => {
    const { metadata } = await client.get(ref('grandchild'));
    return metadata.deletionTimestamp !== undefined;
  });
  t.notOk(await isGone('owner'));
  t.notOk(await isGone('child'));
  await client.patch(ref('grandchild'), { kind: 'merge', body: { metadata: { finalizers: null } } });
  await until(
    'the owner and the child are deleted',
    async () => (await isGone('owner')) && (await isGone('child')),
  );
});

t.test('runGarbageCollection keeps orphaned dependents and removes their owner reference', async (t) => {
  const { client, make, ref, isGone } = await open(t);
  const owner = await make('owner');
  await make('child', [ownedBy(owner)]);
  await client.remove(ref('owner'), { propagation: 'Orphan' });
  await until('the owner is deleted', () => isGone('owner'));
  const child = await client.get(ref('child'));
  t.same(listAt(child.metadata, 'ownerReferences'), []);
});

t.test('runGarbageCollection completes a foreground deletion if two objects own each other', async (t) => {
  const { client, make, ref, isGone } = await open(t);
  const a = await make('a');
  const b = await make('b', [ownedBy(a, { blockOwnerDeletion: true })]);
  const ownerReferences = [ownedBy(b, { blockOwnerDeletion: true })];
  await client.patch(ref('a'), { kind: 'merge', body: { metadata: { ownerReferences } } });
  await client.remove(ref('a'), { propagation: 'Foreground' });
  await until('both objects are deleted', async () => (await isGone('a')) && (await isGone('b')));
});
