import t from 'tap';
import { pause, realClock } from '../../../base/clock.ts';
import { createLog } from '../../../base/logging/log.ts';
import { fakeClock } from '../../../testing/fake-clock.ts';
import { resources } from '../../client/object-ref.ts';
import { openCluster, testService } from '../testing/open-cluster.ts';
import { createDefaults, createFlowControl, createNamespaces } from './bootstrap.ts';

t.test('createDefaults changes nothing when it runs again, and two calls can run in parallel', async (t) => {
  const { client } = await openCluster(t);
  const { signal } = new AbortController();
  const kubernetesService = () => testService;
  const extensionAuthentication = () => null;
  const options = {
    extensionAuthentication,
    client,
    clock: realClock,
    log: createLog(() => {}),
    kubernetesService,
  };
  const createAll = () => createDefaults(options, signal).then(() => createFlowControl(options, signal));
  await Promise.all([createAll(), createAll()]);
  const versions = async (): Promise<readonly unknown[]> => {
    const lists = await Promise.all(
      Object.values(resources).map((resource) => client.list<unknown>({ ...resource, namespace: '' })),
    );
    const all = lists.flatMap(({ items }) => items);
    return all.map(({ kind, metadata: { name, resourceVersion } }) => `${kind} ${name} ${resourceVersion}`);
  };
  const before = await versions();
  t.ok(before.length > 100);
  await createAll();
  t.same(await versions(), before);
});

t.test('a slow first try that fails causes no warning, but a lasting failure does', async (t) => {
  const clock = fakeClock();
  const { signal } = new AbortController();
  const find = () => pause(clock, 40_000, signal).then(() => Promise.reject(new Error('no leader')));
  const warnedAt: number[] = [];
  const log = { debug: () => {}, warn: () => warnedAt.push(Math.floor(clock.now() / 1_000)) };
  void createNamespaces({ client: { find }, clock, log } as never, signal);
  await clock.advance(200_000);
  t.strictSame(warnedAt, [80]);
});
