import t from 'tap';
import type { ApiObject } from '../../api/objects/object-bytes.ts';
import { planClaimOwners } from './plan-claims.ts';

t.test('planClaimOwners makes the StatefulSet the controller of its claims', async (t) => {
  const [type, metadata] = [
    { apiVersion: 'apps/v1', kind: 'StatefulSet' },
    { name: 'db', uid: 'u' },
  ];
  const spec = {
    persistentVolumeClaimRetentionPolicy: { whenDeleted: 'Delete' },
    volumeClaimTemplates: [{ metadata: { name: 'data' } }],
  };
  const plan = (...ownerReferences: readonly object[]) =>
    planClaimOwners({
      set: { ...type, metadata, spec },
      pods: [{ apiVersion: 'v1', kind: 'Pod', metadata: { name: 'db-0', uid: 'p' } }],
      surplus: [],
      claims: new Map([
        ['data-db-0', { metadata: { name: 'data-db-0', ownerReferences } } as unknown as ApiObject],
      ]),
    }).map((write) => write.kind === 'update' && write.object.metadata.ownerReferences);
  const owner = { ...type, ...metadata, controller: true, blockOwnerDeletion: true };
  t.strictSame(plan(owner), []);
  t.strictSame(plan({ ...type, ...metadata }), [[owner]], 'the reference of version 0.4.0 is corrected');
  t.strictSame(plan({ ...owner, uid: 'earlier' }), [[owner]], 'a predecessor is replaced');
  t.strictSame(plan({ ...owner, kind: 'Other', uid: 'o' }), [], 'another controller keeps its claim');
});
