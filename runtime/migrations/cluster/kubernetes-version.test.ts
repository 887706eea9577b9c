import { existsSync } from 'node:fs';
import t from 'tap';
import { createLog } from '../../base/logging/log.ts';
import { kubernetesKey } from '../../cluster/kubernetes-version/version-record.ts';
import type { MemberContext } from '../../cluster/member-context.ts';
import { readFeatures } from '../../cluster/members/features.ts';
import { openSoloStore } from '../../datastore/testing/solo-store.ts';
import { switchKubernetes } from './kubernetes-version.ts';

t.test('the migration stores the release, also in an external etcd, and then the feature', async (t) => {
  const dataDirectory = t.testdir({ 'kubernetes-release': '1.32' });
  const { store, replica } = await openSoloStore(t, `${dataDirectory}/own`);
  const { store: objects } = await openSoloStore(t, `${dataDirectory}/etcd`);
  const settings = { now: { dataDirectory, datastore: { etcd: {} } } };
  const member = { store, replica, settings, log: createLog(() => {}) } as unknown as MemberContext;
  const down = { transact: () => Promise.reject(new Error('down')) } as unknown as typeof objects;
  await t.rejects(switchKubernetes.run({ member, objects: down }), /down/);
  t.same(readFeatures(replica.machine.view), []);
  for (const _ of [1, 2]) await switchKubernetes.run({ member, objects });
  t.same(readFeatures(replica.machine.view), ['kubernetes-1.36']);
  for (const one of [store, objects])
    t.equal(Buffer.from((await one.range({ key: kubernetesKey })).items[0]?.value ?? []).toString(), '1.36');
  t.notOk(existsSync(`${dataDirectory}/kubernetes-release`));
});
