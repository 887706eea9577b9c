/** Tests `openEtcdStore` while members of its etcd cluster are killed, and after the store was closed. */
import t, { type Test } from 'tap';
import { until } from '../../testing/until.ts';
import type { Change } from '../state-machine/model.ts';
import { dependencies, shortDirectory } from '../testing/etcd-face.ts';
import { startEtcd } from '../testing/etcd-process.ts';
import { errorOf, makeSubject, text } from '../testing/suite/subject.ts';
import { openEtcdStore } from './etcd-store.ts';

t.setTimeout(600_000);

t.test(
  'reads, writes and watches continue while members are killed in turn',
  { timeout: 180_000 },
  async (t) => {
    const cluster = await startEtcd(shortDirectory(t as Test), 3, [
      '--heartbeat-interval',
      '50',
      '--election-timeout',
      '500',
    ]);
    t.teardown(() => cluster.close());
    const writer = openEtcdStore({ endpoints: cluster.endpoints, dependencies });
    const watcher = openEtcdStore({ endpoints: cluster.endpoints, dependencies });
    t.teardown(() => Promise.all([writer.close(), watcher.close()]));
    const { put, key, all } = makeSubject(writer, 'f');
    const seen: Change[] = [];
    const stop = new AbortController();
    const started = Promise.withResolvers<number>();
    const handlers = {
      onStarted: started.resolve,
      onBatch: (batch: { changes: readonly Change[] }) => void seen.push(...batch.changes),
    };
    const watching = watcher.watch({ ...all, startRevision: 0, previous: true }, handlers, stop.signal);
    const first = (await started.promise) + 1;

    let unknown = 0;
    let writing = true;
    const acknowledged: number[] = [];
    const writes = (async () => {
      for (let value = 0; writing; value += 1) {
        const error = await errorOf(
          put('k', String(value)).then((revision) => void acknowledged.push(revision)),
        );
        if (error !== null) {
          t.equal(error.code, 'unavailable', 'a write fails only because etcd is unavailable');
          unknown += 1;
        }
      }
    })();
    for (const member of cluster.members) {
      const before = acknowledged.length;
      await until('writes succeed', () => acknowledged.length > before + 50);
      await member.stop('SIGKILL');
      const after = acknowledged.length;
      await until('writes succeed without the member', () => acknowledged.length > after + 50);
      t.ok((await writer.range({ key: key('k') })).items.length === 1, 'reads succeed without the member');
      await member.start();
    }
    writing = false;
    await writes;
    const last = (await writer.range(all)).revision;
    await until('the watch has delivered the last change', () => seen.at(-1)?.modifyRevision === last);
    stop.abort();
    await watching;

    t.comment(`${acknowledged.length} writes acknowledged, ${unknown} of unknown outcome`);
    const revisions = seen.map((change) => change.modifyRevision);
    t.same(
      revisions,
      Array.from({ length: last - first + 1 }, (_, index) => first + index),
      'the watch delivers every revision exactly once',
    );
    const missing = acknowledged.filter((revision) => !revisions.includes(revision));
    t.same(missing, [], 'the watch has delivered every acknowledged write');
    const torn = seen.findIndex((change, index) => {
      const before = seen[index - 1];
      return before !== undefined && text(change.previous?.value ?? new Uint8Array()) !== text(before.value);
    });
    t.equal(torn, -1, 'the previous value of each change is the value of the change before');
  },
);

t.test(
  'requests fail with a reason while there is no majority, and succeed again when all members are back',
  { timeout: 60_000 },
  async (t) => {
    const cluster = await startEtcd(shortDirectory(t as Test), 3);
    t.teardown(() => cluster.close());
    const store = openEtcdStore({ endpoints: cluster.endpoints, dependencies, limitMilliseconds: 3_000 });
    t.teardown(() => store.close());
    const { put, get } = makeSubject(store, 'q');
    await put('k', 'v');
    await Promise.all(cluster.members.slice(1).map((member) => member.stop('SIGKILL')));
    const errors = await Promise.all([errorOf(put('k', 'w')), errorOf(get('k'))]);
    t.same(
      errors.map((error) => error?.code),
      ['unavailable', 'unavailable'],
    );
    const old = await store.range({ key: makeSubject(store, 'q').key('k') }, { serializable: true });
    t.equal(old.items.length, 1, 'a serializable read needs no majority');
    await cluster.members[0]!.stop('SIGKILL');
    const nobody = await errorOf(put('k', 'x'));
    t.equal(nobody?.code, 'unavailable');
    t.match(nobody?.message, /no etcd endpoint answers: http:|the response from etcd was lost/);
    // The request above may still have been sent on the closed connection to the last member. The next
    // request finds no member.
    t.match((await errorOf(put('k', 'x')))?.message, /no etcd endpoint answers: http:/);
    await Promise.all(cluster.members.map((member) => member.start()));
    await until(
      'writes succeed again when all members are back',
      async () => (await errorOf(put('k', 'y'))) === null,
    );
  },
);

t.test(
  'a closed store ends its watches and refuses requests, and a store without endpoints is refused',
  async (t) => {
    const cluster = await startEtcd(shortDirectory(t as Test), 1);
    t.teardown(() => cluster.close());
    const store = openEtcdStore({ endpoints: cluster.endpoints, dependencies });
    const { all, put } = makeSubject(store, 'c');
    const started = Promise.withResolvers<void>();
    const handlers = { onStarted: () => started.resolve(), onBatch: () => {} };
    const watching = store.watch({ ...all, startRevision: 0 }, handlers, new AbortController().signal);
    await started.promise;
    await store.close();
    await watching;
    t.equal((await errorOf(put('x', '')))?.code, 'unavailable');
    t.throws(() => openEtcdStore({ endpoints: [], dependencies }), /at least one endpoint/);
  },
);
