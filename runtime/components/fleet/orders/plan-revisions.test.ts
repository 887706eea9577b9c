import t from 'tap';
import type { ApiClient } from '../../../kubernetes/client/api-client.ts';
import { objectsIn } from '../../manifests/read/manifest-list.ts';
import { type Configuration, originOf } from '../format/orders.ts';
import { planRevisions } from './plan-revisions.ts';

t.test('planRevisions begins new runs only for other manifests, or by force', async (t) => {
  const first = {
    revision: 5,
    labels: {},
    readers: [],
    settings: {},
    manifests: '{"items":[{"a":1,"b":2}]}',
  };
  const plan = async (
    change: Partial<Configuration>,
    ranUnder = 3,
    known: object = { lineage: { release: 3, runs: 3 } },
  ) => {
    const client = { find: async () => ({ data: { origin: originOf(ranUnder) } }) } as unknown as ApiClient;
    const stored = { about: { ...first, signingKey: '', ...known }, objects: objectsIn(first.manifests) };
    const { lineage, manifests } = await planRevisions(client, stored, { ...first, revision: 9, ...change });
    return `${lineage.release} ${lineage.runs} ${manifests === first.manifests}`;
  };
  t.equal(
    await plan({ readers: ['a'], labels: { a: 'b' }, settings: { 'updates.strict': true } }),
    '3 3 true',
  );
  t.equal(await plan({ manifests: '{"items":[{"b":2,"a":1}]}' }), '3 3 true');
  t.equal(await plan({ settings: { 'addons.ingress': {} } }), '9 3 true');
  t.equal(await plan({ manifests: '{"items":[]}' }), '9 9 false');
  t.equal(await plan({ source: { revision: 9, forced: 7 } }), '9 9 true');
  t.equal(await plan({ source: { revision: 9, forced: 3 } }), '3 3 true');
  t.equal(await plan({}, 5, {}), '5 5 true', '0.3.0 has accepted the last revision');
  t.equal(await plan({}, 5), '5 5 true', 'a leader of 0.3.0 has run the Jobs again');
});
