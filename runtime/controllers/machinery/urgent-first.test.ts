import t from 'tap';
import { fakeClock, settle } from '../testing/fake-clock.ts';
import { pause } from './clock.ts';
import { letUrgentGoFirst } from './urgent-first.ts';

const [online, offline] = [{ isOnline: true }, { isOnline: false }];

for (const [what, members, syncSeconds, expectedSeconds] of [
  ['does not wait while all members are online', [online, online], 2, 2],
  ['does not wait while the members are unknown', null, 2, 2],
  ['waits longer on a slower machine if a member is offline', [online, offline], 2, 42],
  ['waits at most a minute', [online, offline], 10, 70],
] as const) {
  t.test(`letUrgentGoFirst ${what}`, async (t) => {
    const clock = fakeClock();
    const { signal } = new AbortController();
    const synced = pause(clock, syncSeconds * 1_000, signal);
    let hasEnded = false;
    void letUrgentGoFirst({ synced, members, clock, signal }).then(() => (hasEnded = true));
    let seconds = 0;
    for (; !hasEnded && seconds < 100; seconds += 1) {
      await clock.advance(1_000);
      await settle();
    }
    t.equal(seconds, expectedSeconds);
  });
}

t.test('letUrgentGoFirst ends with the leadership, even if the informers never sync', async (t) => {
  const stop = new AbortController();
  const synced = new Promise(() => {});
  const waiting = letUrgentGoFirst({ synced, members: [offline], clock: fakeClock(), signal: stop.signal });
  stop.abort();
  await t.resolves(waiting);
});
