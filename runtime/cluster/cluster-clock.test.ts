import t, { type Test } from 'tap';
import type { StateView } from '../datastore/state-machine/reading.ts';
import type { Store } from '../datastore/store.ts';
import { ClusterClock } from './cluster-clock.ts';
import { clockRecord, type StoredToken, tokenRecord } from './enrolment/records.ts';
import { hasLiveTokens } from './enrolment/tokens.ts';
import { bytesOf } from './own-records.ts';

/** A datastore that holds only the cluster's clock. `writes` counts how often the clock was stored. */
function makeStore(seconds: number) {
  const held = { value: bytesOf(clockRecord, seconds), writes: 0 };
  const view = { get: () => held } as unknown as StateView;
  const transact = async ({ success }: { success: readonly { value: Uint8Array }[] }) => {
    held.value = success[0]!.value;
    held.writes += 1;
  };
  return { held, view, store: { transact } as unknown as Store };
}

t.test(
  'ClusterClock stores the time every 15 seconds while something can expire, otherwise every ten minutes',
  async (t) => {
    for (const isNeeded of [false, true]) {
      const { held, view, store } = makeStore(1_000);
      const asked: number[] = [];
      const clock = new ClusterClock({
        view: () => view,
        store,
        isNeeded: (now) => {
          asked.push(now);
          return isNeeded;
        },
      });
      clock.hear(1_010);
      await clock.keep();
      t.same(asked, [], 'isNeeded is not called in the first 15 seconds after a write');
      clock.hear(1_100);
      await clock.keep();
      await clock.keep();
      t.same(asked, [1_100], 'isNeeded is called once, with the present time');
      t.equal(held.writes, isNeeded ? 1 : 0);
      clock.hear(1_700);
      await clock.keep();
      t.equal(held.writes, isNeeded ? 2 : 1, 'the time is stored after ten minutes in any case');
      t.same(held.value, bytesOf(clockRecord, 1_700));
    }
  },
);

t.test('hasLiveTokens ignores tokens that were used or have expired', async (t) => {
  const token: StoredToken = {
    id: '01234567',
    sealedKey: '',
    expiresAt: 500,
    spareOnly: false,
    usedBy: null,
  };
  const used = { ...token, usedBy: '0011223344556677' as StoredToken['usedBy'] };
  const holding = (...tokens: StoredToken[]) =>
    ({ items: () => tokens.map((each) => ({ value: bytesOf(tokenRecord, each) })) }) as unknown as StateView;
  t.equal(hasLiveTokens(holding(used, token), 500), true);
  t.equal(hasLiveTokens(holding(used, token), 501), false);
  t.equal(hasLiveTokens(holding(used), 1), false);
});

/** A clock that has read 1000 seconds from the datastore. `pass` moves the monotonic clock by seconds. */
function openClock(t: Test) {
  let milliseconds = 0;
  t.capture(performance, 'now', () => milliseconds);
  const { held, view, store } = makeStore(1_000);
  const clock = new ClusterClock({ view: () => view, store, isNeeded: () => true });
  clock.now();
  const pass = (seconds: number): void => {
    milliseconds += seconds * 1000;
  };
  return { held, clock, pass };
}

t.test('ClusterClock counts from the moment when it has heard the time', async (t) => {
  const { clock, pass } = openClock(t);
  clock.hear(1_200);
  pass(500);
  t.equal(clock.now(), 1_700);
});

t.test('ClusterClock is only moved forward by the datastore, whose copy can be old', async (t) => {
  const { held, clock, pass } = openClock(t);
  pass(500);
  held.value = bytesOf(clockRecord, 1_015);
  t.equal(clock.now(), 1_500);
  held.value = bytesOf(clockRecord, 1_600);
  t.equal(clock.now(), 1_600);
});

t.test('ClusterClock loses no time when it is stored', async (t) => {
  const { clock, pass } = openClock(t);
  for (let round = 0; round < 100; round += 1) {
    pass(15.5);
    await clock.keep();
    clock.now();
  }
  t.equal(clock.now(), 2_550);
});

t.test('ClusterClock is not set back by single answers that were delayed', async (t) => {
  const { clock, pass } = openClock(t);
  for (const sentSeconds of [1_001, 1_501]) {
    pass(500);
    clock.hear(sentSeconds);
    t.equal(clock.now(), sentSeconds + 499);
    clock.hear(clock.now());
  }
});

t.test('ClusterClock follows the leader again after its own timer has jumped', async (t) => {
  const { clock, pass } = openClock(t);
  pass(1_000_000);
  clock.hear(1_001);
  pass(2);
  clock.hear(1_003);
  t.equal(clock.now(), 1_003);
});

t.test('ClusterClock ignores a restarted leader that repeats earlier times', async (t) => {
  const { clock } = openClock(t);
  for (const seconds of [1_500, 1_001, 1_002, 1_003]) clock.hear(seconds);
  t.equal(clock.now(), 1_500);
});

t.test('ClusterClock regains from members the time that a restart can lose, and no more', async (t) => {
  t.capture(performance, 'now', () => 0);
  const { view, store } = makeStore(1_000);
  const clock = new ClusterClock({ view: () => view, store, isNeeded: () => false });
  const times = [900, 1_002, 1_500, 9_000, 9_000].map((reported) => {
    clock.catchUp(reported);
    return clock.now();
  });
  t.strictSame(times, [1_000, 1_000, 1_500, 1_615, 1_615]);
});
