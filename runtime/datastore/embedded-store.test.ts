import t, { type Test } from 'tap';
import { until } from '../testing/until.ts';
import type { Change, Operation } from './state-machine/model.ts';
import type { ReadOptions, Store } from './store.ts';
import { openSoloStore } from './testing/solo-store.ts';

const bytes = (text: string): Uint8Array => new Uint8Array(Buffer.from(text));
const put = (key: string, value: string, lease = 0): Operation => ({
  operation: 'put',
  key: bytes(key),
  value: bytes(value),
  lease,
});

/**
 * Collects the changes that a watch delivers. With `hold`, the watch gets its next batch only after a call of
 * `release`.
 */
function watching(t: Test, store: Store, startRevision: number, hold = false) {
  const stop = new AbortController();
  const changes: Change[] = [];
  const started = Promise.withResolvers<number>();
  let release = (): void => {};
  const ended = store.watch(
    { key: bytes('k'), end: bytes('l'), startRevision, previous: true },
    {
      onStarted: (revision) => started.resolve(revision),
      onBatch: (batch) => {
        changes.push(...batch.changes);
        if (!hold) return;
        return new Promise<void>((resolve) => {
          release = resolve;
        });
      },
    },
    stop.signal,
  );
  t.teardown(() => stop.abort());
  return { changes, ended, started: started.promise, stop: () => stop.abort(), release: () => release() };
}

for (const overPort of [false, true]) {
  t.test(
    `watch ${overPort ? 'over a port ' : ''}delivers history and new changes, without gaps or duplicates`,
    async (t) => {
      const { store } = await openSoloStore(t, t.testdir(), { overPort });
      for (let i = 0; i < 1200; i += 100)
        await Promise.all(
          Array.from({ length: 100 }, (_, n) => store.transact({ success: [put(`k${i + n}`, 'x')] })),
        );
      const { revision } = await store.range({ key: bytes('k') });
      const early = watching(t, store, 1);
      const now = watching(t, store, 0);
      await Promise.all([early.started, now.started]);
      const writing = Array.from({ length: 300 }, (_, n) =>
        store.transact({ success: [put(`k${n}`, 'y'), put(`x${n}`, '')] }),
      );
      const late = watching(t, store, revision - 5);
      await Promise.all(writing);
      await until('every watch has delivered the last change', () =>
        [early, now, late].every((each) => each.changes.at(-1)?.modifyRevision === revision + 300),
      );
      const expected = Array.from({ length: revision + 300 }, (_, i) => i + 1);
      t.same(
        early.changes.map((change) => change.modifyRevision),
        expected,
      );
      t.same(
        now.changes.map((change) => change.modifyRevision),
        expected.slice(revision),
      );
      t.same(
        late.changes.map((change) => change.modifyRevision),
        expected.slice(revision - 6),
      );
      t.equal(Buffer.from(now.changes[0]?.previous?.value ?? []).toString(), 'x');
      now.stop();
      await now.ended;
    },
  );
}

t.test('a slow watcher does not delay other watchers, and misses no change', async (t) => {
  const { store } = await openSoloStore(t, t.testdir());
  const slow = watching(t, store, 1, true);
  const quick = watching(t, store, 1);
  await Promise.all([slow.started, quick.started]);
  for (let n = 0; n < 50; n += 1) await store.transact({ success: [put('k', `${n}`)] });
  await until('the quick watcher has all changes', () => quick.changes.length === 50);
  t.ok(slow.changes.length < 50);
  await until('the slow watcher has all changes', () => {
    slow.release();
    return slow.changes.length === 50;
  });
  t.same(slow.changes, quick.changes);
});

t.test(
  'a watch from a compacted revision fails with the oldest available revision; a caught-up watch continues',
  async (t) => {
    const { store } = await openSoloStore(t, t.testdir());
    for (let n = 0; n < 10; n += 1) await store.transact({ success: [put('k', `${n}`)] });
    const caughtUp = watching(t, store, 9);
    await until('the watch has caught up', () => caughtUp.changes.length === 2);
    await store.compact(8);
    await t.rejects(watching(t, store, 7).ended, { code: 'compacted', revision: 8 });
    await store.transact({ success: [put('k', 'more')] });
    await until('the watch delivers the next change', () => caughtUp.changes.length === 3);
  },
);

t.test('a range of many pages returns the state of one revision, despite concurrent writes', async (t) => {
  const { store } = await openSoloStore(t, t.testdir(), { overPort: true });
  await Promise.all(
    Array.from({ length: 1000 }, (_, n) =>
      store.transact({ success: [put(`k${`${n}`.padStart(4, '0')}`, 'old')] }),
    ),
  );
  const reading = store.range({ key: bytes('k'), end: bytes('l') });
  const writing = Array.from({ length: 1000 }, (_, n) =>
    store.transact({ success: [put(`k${`${n}`.padStart(4, '0')}`, 'new')] }),
  );
  const { items, revision } = await reading;
  t.equal(items.length, 1000);
  t.ok(items.every((item) => item.modifyRevision <= revision));
  await Promise.all(writing);
  t.same(await store.range({ key: bytes('k'), end: bytes('l'), revision }).then((read) => read.items), items);
});

t.test('the keys of a lease are deleted when it expires, and not while it is kept alive', async (t) => {
  const { store } = await openSoloStore(t, t.testdir());
  const { id } = await store.grantLease(0, 1);
  await store.transact({ success: [put('k', 'leased', id), put('k2', 'free')] });
  t.match(await store.lease(id, true), { grantedSeconds: 1, remainingSeconds: 1, keys: [Buffer.from('k')] });
  for (let n = 0; n < 4; n += 1) {
    await new Promise((resolve) => setTimeout(resolve, 500));
    t.equal(await store.keepLeaseAlive(id), 1);
  }
  t.equal(
    (await store.range({ key: bytes('k') })).items.length,
    1,
    'the key outlives the TTL of its lease, because the lease was kept alive',
  );
  await until(
    'the key is deleted with its lease',
    async () => (await store.range({ key: bytes('k') })).items.length === 0,
  );
  t.match(await store.lease(id, false), { remainingSeconds: -1 });
  await t.rejects(store.keepLeaseAlive(id), { code: 'leaseNotFound' });
  await t.rejects(store.revokeLease(id), { code: 'leaseNotFound' });
  t.equal((await store.range({ key: bytes('k2') })).items.length, 1);
});

t.test(
  'a full store refuses new data until some data is deleted, and defragment shrinks its file',
  async (t) => {
    const { store } = await openSoloStore(t, t.testdir(), { spaceLimitBytes: 2 ** 20 });
    const value = 'x'.repeat(50_000);
    let written = 0;
    await until('writes are refused', () =>
      store.transact({ success: [put(`k/${++written}`, value)] }).then(
        () => false,
        (error: { code?: string }) => error.code === 'noSpace',
      ),
    );
    t.match((await store.status()).alarms, [{ alarm: 'noSpace' }]);
    t.ok(await store.transact({ success: [put('k/1', 'smaller')] }), 'a key can still get a smaller value');
    t.match((await store.status()).alarms, [{ alarm: 'noSpace' }], 'the alarm stays');
    await store.transact({ success: [{ operation: 'delete', key: bytes('k/'), end: bytes('k0') }] });
    await until('writes are accepted again', () =>
      store.transact({ success: [put('k2', 'small')] }).then(
        () => true,
        () => false,
      ),
    );
    t.same((await store.status()).alarms, []);
    const before = (await store.status()).sizeBytes;
    await store.defragment();
    t.ok((await store.status()).sizeBytes < before);
  },
);

t.test('the store compacts history by itself if no client does', async (t) => {
  const { store } = await openSoloStore(t, t.testdir(), { keepRevisions: 100 });
  await Promise.all(Array.from({ length: 300 }, () => store.transact({ success: [put('k', 'v')] })));
  await until('revision 150 is compacted', () =>
    store.range({ key: bytes('k'), revision: 150 }).then(
      () => false,
      (error: { code?: string }) => error.code === 'compacted',
    ),
  );
  t.equal((await store.range({ key: bytes('k'), revision: 250 })).items.length, 1);
});

t.test('keys, leases and hashes survive a restart', async (t) => {
  const directory = t.testdir();
  const first = await openSoloStore(t, directory);
  const { id } = await first.store.grantLease(0, 60);
  await first.store.transact({ success: [put('k', 'v', id)] });
  const { hash } = await first.store.hash(0);
  await first.close();
  const { store, replica } = await openSoloStore(t, directory, { again: true });
  t.not(replica.status().role, 'follower', 'the only voter waits for no election timeout');
  t.equal((await store.hash(0)).hash, hash);
  t.same(await store.leases(), [id]);
  t.match(await store.lease(id, true), { grantedSeconds: 60, keys: [Buffer.from('k')] });
});

t.test('snapshot delivers a complete copy in pieces', async (t) => {
  const { store } = await openSoloStore(t, t.testdir(), { overPort: true });
  await store.transact({ success: [put('k', 'x'.repeat(300_000))] });
  const pieces: Uint8Array[] = [];
  let remaining = -1;
  await store.snapshot(async (piece, remainingBytes) => {
    pieces.push(piece);
    remaining = remainingBytes;
  });
  t.equal(remaining, 0);
  t.equal(Buffer.concat(pieces).subarray(0, 15).toString(), 'SQLite format 3');
});

t.test('a guess shows the same as any other read, with and without a watch', async (t) => {
  const { store } = await openSoloStore(t, t.testdir(), { overPort: true });
  const key = bytes('k');
  const compare = async (operation: Operation): Promise<void> => {
    await store.transact({ success: [operation] });
    const shown = async (options: ReadOptions) => {
      const { items, ...rest } = await store.range({ key }, options);
      return {
        ...rest,
        items: items.map((item) => ({ ...item, key: [...item.key], value: item.value.length })),
      };
    };
    t.same(await shown({ serializable: true, isGuess: true }), await shown({}));
  };
  const watch = watching(t, store, 0);
  await watch.started;
  for (const length of [1, 2, 100_000, 3]) await compare(put('k', 'x'.repeat(length)));
  await compare({ operation: 'delete', key });
  await compare(put('k', 'four'));
  watch.stop();
  await watch.ended;
  await compare(put('k', 'no watch'));
});
