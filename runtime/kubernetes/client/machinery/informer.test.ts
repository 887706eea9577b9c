import t, { type Test } from 'tap';
import { realClock } from '../../../base/clock.ts';
import { createLog } from '../../../base/logging/log.ts';
import { fc } from '../../../testing/fast-check.ts';
import { until } from '../../../testing/until.ts';
import type { ApiObject } from '../../api/objects/object-bytes.ts';
import { ApiError } from '../../api/status.ts';
import { openCluster } from '../../controllers/testing/open-cluster.ts';
import type { ApiClient } from '../api-client.ts';
import { keyOf, resources } from '../object-ref.ts';
import { openInformer } from './informer.ts';

const of = { ...resources.configMaps, namespace: '' };

function configMap(name: string, value: string): ApiObject {
  return { kind: 'ConfigMap', apiVersion: 'v1', metadata: { name, namespace: 'd' }, data: { value } };
}

/**
 * A listener that builds the current state from the reported changes. The test fails if a change does not
 * start from that state.
 */
function follower(t: Test) {
  const state = new Map<string, ApiObject>();
  const listener = ({ old, next }: { old: ApiObject | null; next: ApiObject | null }): void => {
    const key = keyOf((next ?? old) as ApiObject);
    const known = state.get(key) ?? null;
    if (known?.metadata.resourceVersion !== old?.metadata.resourceVersion)
      t.fail(`${key}: a change starts from another version than the last reported one`);
    if (old !== null && next !== null) {
      const [before, after] = [Number(old.metadata.resourceVersion), Number(next.metadata.resourceVersion)];
      if (after <= before) t.fail(`${key} went back from version ${before} to ${after}`);
    }
    if (next === null) state.delete(key);
    else state.set(key, next);
  };
  return { state, listener };
}

/** A client whose lists fail and whose watches break off or report an expired version, at random. */
function unreliable(client: ApiClient, random: () => number): ApiClient {
  return {
    ...client,
    list: async (what, options = {}) => {
      if (random() < 0.2) throw new ApiError('ServiceUnavailable', 'no leader');
      // Pages are small, so that objects change between them.
      return client.list(what, { ...options, limit: 2 });
    },
    watch: async (what, options, onEvent, signal) => {
      if (random() < 0.3) throw new ApiError('Expired', 'too old resource version');
      const stop = new AbortController();
      const left = Math.floor(random() * 5);
      let count = 0;
      const counted: typeof onEvent = (event) => {
        if (stop.signal.aborted) return;
        onEvent(event);
        count += 1;
        if (count > left) stop.abort();
      };
      await client.watch(what, options, counted, AbortSignal.any([signal, stop.signal]));
    },
  };
}

t.test(
  'openInformer eventually has the current objects of the server, although lists and watches fail at random',
  async (t) => {
    const { client } = await openCluster(t);
    const log = createLog(() => {});
    const step = fc.record({ name: fc.constantFrom('a', 'b', 'c', 'd', 'e'), removes: fc.boolean() });
    const property = fc.property(
      fc.array(step, { minLength: 5, maxLength: 30 }),
      fc.array(fc.double({ min: 0, max: 1, noNaN: true, maxExcluded: true }), {
        minLength: 40,
        maxLength: 40,
      }),
      async (steps, draws) => {
        const stop = new AbortController();
        let drawn = 0;
        // Once `draws` is used up, no request fails any more.
        const random = (): number => draws[drawn++] ?? 0.99;
        // Pauses are short, so that there are many retries.
        const clock = { ...realClock, after: (_: number, run: () => void) => realClock.after(1, run) };
        const informer = openInformer({
          client: unreliable(client, random),
          of,
          clock,
          random: () => 0,
          log,
          signal: stop.signal,
        });
        const { state, listener } = follower(t);
        informer.listen(listener);
        for (const [index, { name, removes }] of steps.entries()) {
          const ref = { ...resources.configMaps, namespace: 'd', name };
          if (removes) await client.remove(ref).catch(() => {});
          else await client.patch(ref, { kind: 'apply', body: configMap(name, String(index)), force: true });
        }
        const { items } = await client.list(of);
        const shown = (objects: Iterable<ApiObject>): readonly string[] =>
          [...objects]
            .map((one) => `${keyOf(one)} ${one.metadata.uid} ${one.metadata.resourceVersion}`)
            .sort();
        const expected = shown(items).join();
        await until(
          'the informer has the same objects as the server',
          async () => shown(informer.lister.all()).join() === expected,
        );
        t.same(shown(state.values()).join(), expected);
        t.same(informer.lister.inNamespace('d').length, items.length);
        stop.abort();
      },
    );
    await fc.assert(property, { numRuns: 12 });
  },
);

t.test('openInformer reports existing objects to a late listener, without unused metadata', async (t) => {
  const { client } = await openCluster(t);
  await client.create(resources.configMaps, {
    ...configMap('a', '1'),
    metadata: { name: 'a', namespace: 'd', labels: { x: 'y' }, finalizers: ['example.com/f'] },
  });
  const common = { client, clock: realClock, random: () => 0, log: createLog(() => {}) };
  const stop = new AbortController();
  t.teardown(() => stop.abort());
  const whole = openInformer({ ...common, of, signal: stop.signal });
  const partial = openInformer({ ...common, of: { ...of, metadataOnly: true }, signal: stop.signal });
  await Promise.all([whole.synced, partial.synced]);
  t.has(whole.lister.get('d', 'a'), {
    kind: 'ConfigMap',
    data: { value: '1' },
    metadata: { labels: { x: 'y' } },
  });
  t.notOk(whole.lister.get('d', 'a')?.metadata.managedFields);
  const bare = partial.lister.get('d', 'a');
  t.match(bare, { kind: 'PartialObjectMetadata', metadata: { finalizers: ['example.com/f'] } });
  t.notOk(bare?.metadata.labels ?? bare?.data);
  const seen: string[] = [];
  whole.listen(({ next }) => void seen.push(String(next?.metadata.name)));
  t.same(seen, ['a']);
});

t.test('a listener that fails for one object gets the others, and so do later listeners', async (t) => {
  const { client } = await openCluster(t);
  for (const name of ['a', 'b', 'c']) await client.create(resources.configMaps, configMap(name, ''));
  const [lines, seen]: [string[], unknown[]] = [[], []];
  const stop = new AbortController();
  t.teardown(() => stop.abort());
  const log = createLog((line) => void lines.push(line));
  const informer = openInformer({ client, of, clock: realClock, random: () => 0, log, signal: stop.signal });
  const listen = () =>
    informer.listen(({ next }) => {
      seen.push(next?.metadata.name);
      if (next?.metadata.name === 'b') throw new Error('marker');
    });
  listen();
  listen();
  await informer.synced;
  listen();
  t.equal(seen.join(''), 'aabbccabc');
  t.equal(lines.filter((line) => line.includes('d/b') && line.includes('marker')).length, 3);
});
