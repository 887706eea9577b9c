/** Tests objects that a server of Kubernetes 1.32 has stored, before and after their migration. */
import { readFileSync } from 'node:fs';
import t, { type Test } from 'tap';
import type { MemberContext } from '../../cluster/member-context.ts';
import type { Store } from '../../datastore/store.ts';
import { openServer } from '../../kubernetes/apiserver/http/testing/open-server.ts';
import { subresources } from '../../kubernetes/apiserver/subresources/all.ts';
import { isSameTemplate } from '../../kubernetes/controllers/workloads/pod-template.ts';
import { rewriteTemplates } from './template-form.ts';

const stored = readFileSync(new URL('../testing/stored-by-1.32.jsonl', import.meta.url), 'utf8')
  .trimEnd()
  .split('\n')
  .map((line) => JSON.parse(line) as [string, string]);
const [apps, batch, core] = ['apis/apps/v1', 'apis/batch/v1', 'api/v1'].map((one) => `/${one}/namespaces/d`);
const [deployment, statefulSet, ranged] = [
  `${apps}/deployments/a`,
  `${apps}/statefulsets/a`,
  `${core}/services/b`,
];
const paths = [
  deployment,
  statefulSet,
  ranged,
  `${batch}/jobs/a`,
  `${batch}/cronjobs/a`,
  `${core}/pods/a`,
  `${core}/services/a`,
];

const put = (store: Store, key: string, value: string) =>
  store.transact({ success: [{ operation: 'put', key: Buffer.from(key), value: Buffer.from(value) }] });
const migrate = (objects: Store) => rewriteTemplates.run({ member: {} as MemberContext, objects });

async function open(t: Test) {
  const { ask, store } = await openServer(t, { special: subresources });
  for (const [key, value] of stored) await put(store, key, value);
  const headers = { 'content-type': 'application/merge-patch+json' };
  return {
    ask,
    store,
    get: async (path: string) => JSON.parse((await ask('GET', path)).text),
    patch: async (path: string, body: object) =>
      JSON.parse((await ask('PATCH', path, { body, headers })).text),
  };
}

for (const isMigrated of [false, true])
  t.test(
    `old objects stay changeable, but get no new errors, ${isMigrated ? 'after' : 'before'} the migration`,
    async (t) => {
      const { ask, store, patch } = await open(t);
      if (isMigrated) await migrate(store);
      for (const path of paths) {
        const { metadata, message } = await patch(path, { metadata: { labels: { new: 'x' } } });
        t.same([message, metadata.generation ?? 1], [undefined, 1], path);
        t.equal((await patch(`${path}/status`, { status: {} })).message, undefined);
      }
      for (const path of [deployment, statefulSet]) {
        t.match(await patch(`${path}/scale`, { spec: { replicas: 3 } }), { spec: { replicas: 3 } });
        for (const ip of ['010.0.0.2', '010.0.0.1']) {
          const spec = { hostAliases: [{ ip }, { ip: '010.0.0.1' }] };
          const { details } = await patch(path, { spec: { template: { spec } } });
          t.same(
            details.causes.map(({ message }: { message: string }) => message),
            [`Invalid value: "${ip}": must not have leading 0s`],
          );
        }
      }
      const loadBalancerSourceRanges = ['172.16.0.5/24', '172.17.0.5/24'];
      t.match(
        (await patch(ranged, { spec: { loadBalancerSourceRanges } })).message,
        /invalid: spec[^,]*"172.17.0.5\/24"[^,]*$/,
      );
      t.match((await patch(`${core}/services/a`, { spec: { ports: null } })).message, 'spec.ports: Required');
      for (const path of paths) {
        await ask('DELETE', path);
        await patch(path, { metadata: { finalizers: null } });
        t.equal((await ask('GET', path)).code, 404, path);
      }
    },
  );

t.test('the migration changes no generation and no pod, and accepts its own result', async (t) => {
  const { store, get } = await open(t);
  const read = () => Promise.all(paths.map(get));
  const before = await read();
  t.match(JSON.stringify(before), '"creationTimestamp":null');
  await put(store, '/registry/pods/other/damaged', 'not JSON');
  await migrate(store);
  const after = await read();
  t.notMatch(JSON.stringify(after), '"creationTimestamp":null');
  for (const [index, { metadata, spec }] of after.entries()) {
    t.same({ ...metadata, resourceVersion: '' }, { ...before[index].metadata, resourceVersion: '' });
    if (spec.template) t.ok(isSameTemplate(spec.template, before[index].spec.template, ''), paths[index]!);
  }
  await migrate(store);
  t.same(await read(), after);
});

t.test('the migration keeps a write that comes between its read and its write', async (t) => {
  const { store, get } = await open(t);
  const [key, value] = stored.find(([key]) => key.includes('/cronjobs/'))!;
  let isFirst = true;
  const transact: Store['transact'] = async (transaction) => {
    if (isFirst) await put(store, key, value.replace('a.io/b', 'a.io/newer'));
    isFirst = false;
    return store.transact(transaction);
  };
  await migrate({ range: (...query) => store.range(...query), transact } as Store);
  const cronJob = await get(`${batch}/cronjobs/a`);
  t.same(cronJob.metadata.finalizers, ['a.io/newer']);
  t.notMatch(JSON.stringify(cronJob), '"creationTimestamp":null');
});
