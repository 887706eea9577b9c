import t from 'tap';
import type { ApiObject } from '../../../kubernetes/api/objects/object-bytes.ts';
import { refIn, resources } from '../../../kubernetes/client/object-ref.ts';
import { runControllers } from '../../../kubernetes/controllers/testing/open-cluster.ts';
import { clock, openVirtualCluster, until } from '../../../kubernetes/controllers/testing/virtual-time.ts';
import { pruneAnnotation } from '../plan/plan-manifests.ts';
import { spareData } from './spare-data.ts';

t.test('claims outlive a pruned owner, unless they allow pruning', async (t) => {
  const cluster = await openVirtualCluster(t);
  const { client } = cluster;
  runControllers(t, cluster);
  await until('the cluster is set up', () => client.find(refIn(resources.storageClasses, { name: 'local' })));
  const objectOf = (kind: string, name: string, owners: readonly ApiObject[], annotations = {}) => {
    const ownerReferences = owners.map(({ kind, metadata: { name, uid } }) => ({
      apiVersion: 'v1',
      kind,
      name,
      uid,
    }));
    return {
      apiVersion: 'v1',
      kind,
      metadata: { namespace: 'default', name, ownerReferences, annotations },
    } as ApiObject;
  };
  const top = await client.create(resources.configMaps, objectOf('ConfigMap', 'top', []));
  const middle = await client.create(resources.configMaps, objectOf('ConfigMap', 'middle', [top]));
  const claims = { ...resources.persistentVolumeClaims, namespace: 'default' };
  const spec = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } };
  for (const [name, owner] of Object.entries({ direct: top, indirect: middle, marked: middle })) {
    const annotations = { [pruneAnnotation]: String(name === 'marked') };
    await client.create(claims, { ...objectOf('PersistentVolumeClaim', name, [owner], annotations), spec });
  }
  // Anybody who can create a claim can name such owners.
  const unreadable = [
    ['Binding', 'x'],
    ['ConfigMap', 'a/b'],
    ['ConfigMap', '..'],
    ['ConfigMap', '%'],
  ].map(([kind, name]) => ({ kind, metadata: { name, uid: name } }) as ApiObject);
  await client.create(claims, { ...objectOf('PersistentVolumeClaim', 'odd', [...unreadable, top]), spec });
  await spareData(client, new Set([top.metadata.uid ?? '']));
  await client.remove(refIn(resources.configMaps, top.metadata));
  await until(
    'the marked claim is collected',
    async () => !(await client.find({ ...claims, name: 'marked' })),
  );
  await clock.advance(5_000);
  t.strictSame(
    (await client.list(claims)).items.map(({ metadata }) => metadata.name),
    ['direct', 'indirect', 'odd'],
  );
});
