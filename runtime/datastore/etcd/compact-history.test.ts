import path from 'node:path';
import t, { type Test } from 'tap';
import { until } from '../../testing/until.ts';
import type { Store } from '../store.ts';
import { dependencies, shortDirectory } from '../testing/etcd-face.ts';
import { startEtcd } from '../testing/etcd-process.ts';
import { compactHistory } from './compact-history.ts';
import { openEtcdStore } from './etcd-store.ts';
import { startEtcdServer } from './server.ts';

t.setTimeout(120_000);

async function openEtcd(t: Test): Promise<Store> {
  const cluster = await startEtcd(shortDirectory(t), 1);
  const store = openEtcdStore({ endpoints: cluster.endpoints, dependencies });
  t.teardown(async () => {
    await store.close();
    await cluster.close();
  });
  return store;
}

const key = Buffer.from('/registry/a');

t.test(
  'compactHistory keeps the history of the most recent round, and lets only one server compact per round',
  async (t) => {
    const store = await openEtcd(t as Test);
    const compacted: number[] = [];
    const watched: Store = Object.assign(Object.create(store), {
      transact: (transaction: Parameters<Store['transact']>[0]) => store.transact(transaction),
      compact: (revision: number) => {
        compacted.push(revision);
        return store.compact(revision);
      },
    });
    const put = () => store.transact({ success: [{ operation: 'put', key, value: Buffer.from('v') }] });
    const { revision: first } = await put();
    const { revision: second } = await put();
    const stops = [1, 2, 3].map(() => compactHistory(watched, dependencies.clock, 400));
    t.teardown(() => {
      for (const stop of stops) stop();
    });
    await until('the history was compacted four times', async () => compacted.length >= 4);
    for (const stop of stops) stop();
    t.same(
      compacted,
      [...new Set(compacted)].toSorted((a, b) => a - b),
      'each compaction goes further than the one before',
    );
    t.ok((compacted[0] ?? 0) >= second);
    await t.rejects(store.range({ key, revision: first }), { code: 'compacted' });
    t.equal((await store.range({ key })).items.length, 1);
    const noted = await store.range({ key: Buffer.from('compact_rev_key') });
    t.match(Buffer.from(noted.items[0]?.value ?? '').toString(), /^\d+$/);
  },
);

t.test(
  'openEtcdStore continues a watch at another endpoint if the server of the watch loses its leader',
  async (t) => {
    const store = await openEtcd(t as Test);
    const directory = shortDirectory(t as Test);
    const lost = new AbortController();
    let obstacle: string | null = null;
    const cutOff = {
      get obstacle() {
        return obstacle;
      },
      lost: lost.signal,
    };
    const endpoints = [];
    for (const [name, serving] of [
      ['first', cutOff],
      ['second', undefined],
    ] as const) {
      const socket = path.join(directory, name);
      const server = await startEtcdServer({ store, socket, serving });
      t.teardown(() => server.close());
      endpoints.push(`unix:${socket}`);
    }
    const client = openEtcdStore({ endpoints, dependencies });
    t.teardown(() => client.close());
    const seen: number[] = [];
    const started = Promise.withResolvers<void>();
    const stop = new AbortController();
    const watching = client.watch(
      { key, startRevision: 0 },
      {
        onStarted: () => started.resolve(),
        onBatch: ({ changes }) => {
          seen.push(...changes.map(({ modifyRevision }) => modifyRevision));
        },
      },
      stop.signal,
    );
    await started.promise;
    const put = async () =>
      (await store.transact({ success: [{ operation: 'put', key, value: Buffer.from('v') }] })).revision;
    const before = await put();
    await until('the first change is delivered', async () => seen.length === 1);
    obstacle = 'the member has no leader';
    lost.abort();
    const after = await put();
    await until(
      'the change that was made during the reconnection is delivered',
      async () => seen.length === 2,
    );
    t.same(seen, [before, after]);
    stop.abort();
    await watching;
  },
);
