import t, { type Test } from 'tap';
import { realClock } from '../../../base/clock.ts';
import { createLog } from '../../../base/logging/log.ts';
import { until } from '../../../testing/until.ts';
import type { ApiClient } from '../../client/api-client.ts';
import { defineResource, keyOf, resources } from '../../client/object-ref.ts';
import { openCluster } from '../../controllers/testing/open-cluster.ts';
import { furtherResources } from './further-resources.ts';
import { LocalCopy } from './local-copy.ts';

const kind = { apiVersion: 'v1', kind: 'Namespace' };

function open(t: Test, client: ApiClient, copy = new LocalCopy()) {
  const ending = new AbortController();
  t.teardown(() => ending.abort());
  const { signal } = ending;
  const options = { client, copy, quorum: { isLost: false }, clock: realClock, log: createLog(() => {}) };
  return { copy, signal, ...furtherResources({ ...options, signal }) };
}

t.test('follow records trimmed objects, and shows them while the API is silent', async (t) => {
  const { client } = await openCluster(t);
  for (const name of ['one', 'two'])
    await client.create(resources.namespaces, { ...kind, metadata: { name, labels: { a: 'b' } } });
  const { follow, copy, signal } = open(t, client);
  const part = { fieldSelector: 'metadata.name=one', trim: () => ({ metadata: {} }) };
  await follow('secrets', resources.namespaces, part, signal).synced;
  copy.prune();

  const later = open(t, { ...client, list: () => new Promise(() => {}) }, new LocalCopy(copy.records));
  const { synced, lister } = later.follow('secrets', resources.namespaces, {}, later.signal);
  later.copy.use();
  await synced;
  t.strictSame(lister.all().map(keyOf), ['one']);
  t.equal(lister.byKey('one')?.metadata.labels, undefined);
  later.forget('secrets');
  t.equal(later.copy.records.size, 0);
});

t.test('follow counts a resource as empty until it exists', async (t) => {
  const { client } = await openCluster(t);
  await client.create(resources.namespaces, { ...kind, metadata: { name: 'one' } });
  let instead: object = defineResource('example.net', 'v1', 'routes');
  const { follow, signal } = open(t, { ...client, list: (of) => client.list({ ...of, ...instead }) });
  const { synced, lister } = follow('routes', resources.namespaces, {}, signal);
  await synced;
  t.strictSame(lister.all(), []);
  instead = {};
  await t.resolves(until('the object appears', async () => lister.byKey('one') !== null));
});
