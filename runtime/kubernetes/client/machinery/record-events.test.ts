import t from 'tap';
import { createLog } from '../../../base/logging/log.ts';
import { fakeClock } from '../../../testing/fake-clock.ts';
import { until } from '../../../testing/until.ts';
import { namespaceOf, openCluster } from '../../controllers/testing/open-cluster.ts';
import { resources } from '../object-ref.ts';
import { eventRecorder } from './record-events.ts';

t.test('eventRecorder counts repeated events, and limits the events of an object', async (t) => {
  const { client } = await openCluster(t);
  await client.create(resources.namespaces, namespaceOf('d'));
  const clock = fakeClock();
  const record = eventRecorder({ client, component: 'test', clock, log: createLog(() => {}, 'info') });
  const about = { kind: 'Pod', apiVersion: 'v1', metadata: { name: 'p', namespace: 'd', uid: 'u' } };
  const event = { type: 'Normal', reason: 'Tested', message: 'once' } as const;
  const events = async () => (await client.list({ ...resources.events, namespace: 'd' })).items;
  record(about, event);
  await until('the event exists', async () => (await events()).length === 1);
  record(about, event);
  const [counted] = await until('the event is counted', async () => {
    const all = await events();
    return all[0]?.count === 2 && all;
  });
  t.has(counted, { involvedObject: { uid: 'u' }, source: { component: 'test' }, message: 'once' });
  await client.removeAll({ ...resources.events, namespace: 'd' });
  record(about, event);
  await until('a deleted event is written again', async () => (await events()).length === 1);
  for (let count = 0; count < 100; count += 1) record(about, { ...event, message: String(count) });
  await until('further events were written', async () => (await events()).length === 23);
  await clock.advance(300_000);
  record(about, { ...event, message: 'later' });
  await until('an event is allowed again', async () =>
    (await events()).some(({ message }) => message === 'later'),
  );
  t.equal((await events()).length, 24);
});

t.test('eventRecorder accepts objects with long names and without a namespace', async (t) => {
  const { client } = await openCluster(t);
  await client.create(resources.namespaces, namespaceOf('default'));
  const log = createLog(() => {}, 'info');
  const record = eventRecorder({ client, component: 'kubelet', nodeName: 'n1', clock: fakeClock(), log });
  const name = `${'a'.repeat(235)}.${'b'.repeat(17)}`;
  const node = { kind: 'Node', apiVersion: 'v1', metadata: { name, uid: 'u' } };
  await record(node, { type: 'Normal', reason: 'Starting', message: 'Starting kubelet.' });
  const { items } = await client.list({ ...resources.events, namespace: 'default' });
  t.match(items, [{ count: 1, involvedObject: { kind: 'Node', name }, source: { host: 'n1' } }]);
});
