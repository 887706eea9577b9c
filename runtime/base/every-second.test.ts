import { mock } from 'node:test';
import t from 'tap';
import { settle } from '../testing/fake-clock.ts';
import { realClock } from './clock.ts';
import { repeat } from './repeat.ts';

t.test('polls share one timer and are never late, but a slow round gets its whole pause', async (t) => {
  mock.timers.enable({ apis: ['setTimeout', 'setInterval', 'Date'] });
  t.teardown(() => mock.timers.reset());
  const stop = new AbortController();
  const advance = async (milliseconds: number): Promise<void> => {
    for (let passed = 0; passed < milliseconds; passed += 100) {
      await settle();
      mock.timers.tick(100);
    }
    await settle();
  };
  const poll = (
    everyMilliseconds: number,
    round: () => Promise<void> | number | undefined = () => undefined,
  ) => {
    const times: number[] = [];
    void repeat({ clock: { ...realClock, now: Date.now }, signal: stop.signal, everyMilliseconds }, () => {
      times.push(Date.now());
      return round();
    });
    return times;
  };
  const first = poll(1_000);
  await advance(300);
  const [second, named] = [poll(2_000), poll(1_000, () => 2_000)];
  const slow = poll(2_000, () => new Promise((resolve) => setTimeout(resolve, 500)));
  await advance(4_200);
  stop.abort();
  await advance(3_000);
  t.strictSame(first, [0, 1_000, 2_000, 3_000, 4_000]);
  t.strictSame(second, [300, 2_000, 4_000]);
  t.strictSame(named, [300, 2_300, 4_300], 'a deadline is exact');
  t.strictSame(slow, [300, 2_800]);
});
