import t from 'tap';
import { collectGarbage } from '../base/collect-garbage.ts';
import { isBusyDuring } from './allocation.ts';

// The waits of `isBusyDuring` do not keep the process running.
const keepRunning = setInterval(() => {}, 1_000);
t.teardown(() => clearInterval(keepRunning));

t.test('a thread that allocates much is busy, even if its garbage was collected meanwhile', async (t) => {
  const observed = isBusyDuring(0.5);
  let last: number[] = [];
  for (let count = 0; count < 100_000; count += 1) last = new Array(1_000).fill(count);
  t.equal(await observed, true);
  t.equal(last.length, 1_000);
});

t.test('a thread that only waits is not busy', async (t) => {
  t.equal(await isBusyDuring(2), false);
});

t.test('ended observations record no later collections', async (t) => {
  const observations = Array.from({ length: 100 }, () => isBusyDuring(0));
  // Their objects move to the old generation, as in a busy thread.
  for (let count = 0; count < 3; count += 1) collectGarbage({ type: 'minor' });
  await Promise.all(observations);
  const before = process.memoryUsage.rss();
  for (let count = 0; count < 200; count += 1) collectGarbage({ type: 'minor' });
  const mebibytes = (process.memoryUsage.rss() - before) / 2 ** 20;
  t.ok(mebibytes < 30, `the process has grown by ${Math.round(mebibytes)} MiB`);
});
