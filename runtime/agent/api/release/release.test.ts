import { setTimeout as sleep } from 'node:timers/promises';
import t from 'tap';
import { createLog } from '../../../base/logging/log.ts';
import { releaseKey } from '../../../cluster/release/release-record.ts';
import type { Store } from '../../../datastore/store.ts';
import { openSoloStore } from '../../../datastore/testing/solo-store.ts';
import { until } from '../../../testing/until.ts';
import { fencedTransact } from './fenced-store.ts';
import { followRelease } from './follow-release.ts';

const put = (key: Uint8Array, text: string) => ({
  success: [{ operation: 'put', key, value: Buffer.from(text) }] as const,
});

t.test('a server of 1.32 cannot write after the switch, and its node remembers the switch', async (t) => {
  const dataDirectory = t.testdir();
  const { store } = await openSoloStore(t, `${dataDirectory}/store`);
  const stopping = new AbortController();
  const seen: string[] = [];
  const options = {
    store,
    serving: { obstacle: null },
    dataDirectory,
    log: createLog(() => {}),
    signal: stopping.signal,
    onRelease: (one: string) => void seen.push(one),
  };
  await followRelease(options);
  const [transact, key] = [fencedTransact(store, '1.32'), Buffer.from('key')];
  t.ok((await transact(put(key, 'old'))).succeeded);
  const conflict = await transact({ ...put(key, 'other'), compare: [{ key, target: 'version', is: 0 }] });
  t.strictSame([conflict.succeeded, conflict.results], [false, []]);

  await store.transact(put(releaseKey, '1.36'));
  await t.rejects(transact(put(key, 'late')), { code: 'unavailable' });
  t.equal((await store.range({ key })).items[0]?.version, 1);
  await until('the switch is seen', () => seen.includes('1.36'));
  stopping.abort();
  seen.length = 0;
  await followRelease(options);
  t.strictSame(seen, ['1.36'], 'without the store');
});

t.test('a new node waits for a slow answer about the release, but not for a missing quorum', async (t) => {
  const stopping = new AbortController();
  t.teardown(() => stopping.abort());
  const store = { range: () => new Promise(() => {}) } as unknown as Store;
  const common = { store, dataDirectory: t.testdir(), log: createLog(() => {}), signal: stopping.signal };
  const follow = (obstacle: string | null) =>
    followRelease({ ...common, serving: { obstacle }, onRelease: () => {} }).then(() => obstacle);
  const [slow, cutOff] = [follow(null), follow('no quorum')];
  t.equal(await cutOff, 'no quorum');
  t.equal(await Promise.race([slow, sleep(500, 'waits')]), 'waits');
});
