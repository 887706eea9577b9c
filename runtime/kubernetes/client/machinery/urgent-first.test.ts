import t from 'tap';
import { fakeClock, settle } from '../../../testing/fake-clock.ts';
import { letUrgentGoFirst } from './urgent-first.ts';

const [online, offline] = [{ isOnline: true }, { isOnline: false }];

for (const [what, members, loadMilliseconds, expectedSeconds] of [
  ['does not wait while all members are online', [online, online], 2_000, 0],
  ['does not wait while the members are unknown', null, 2_000, 0],
  ['waits a moment on a fast machine if a member is offline', [online, offline], 200, 1],
  ['waits longer on a slower machine', [online, offline], 2_000, 10],
  ['waits at most a minute', [online, offline], 30_000, 60],
] as const) {
  t.test(`letUrgentGoFirst ${what}`, async (t) => {
    const clock = fakeClock();
    const { signal } = new AbortController();
    let hasEnded = false;
    void letUrgentGoFirst({ members: () => members, loadMilliseconds }, clock, signal).then(
      () => (hasEnded = true),
    );
    let seconds = 0;
    for (await settle(); !hasEnded && seconds < 100; seconds += 1) {
      await clock.advance(1_000);
      await settle();
    }
    t.equal(seconds, expectedSeconds);
  });
}

t.test('letUrgentGoFirst ends with the leadership', async (t) => {
  const stop = new AbortController();
  const waiting = letUrgentGoFirst(
    { members: () => [offline], loadMilliseconds: 1_000 },
    fakeClock(),
    stop.signal,
  );
  stop.abort();
  await t.resolves(waiting);
});
