import { setImmediate as nextTurn } from 'node:timers/promises';
import t from 'tap';
import { isOccupiedDuring, keepMallocTrimmed, settleAfterStart } from './settle.ts';

/** The seconds at which a thread collects its garbage, if it is busy in these periods. */
async function collectionsWith(
  ...busy: readonly (readonly [from: number, until: number])[]
): Promise<number[]> {
  const collections: number[] = [];
  let now = 0;
  await settleAfterStart({
    wait: async (seconds) => {
      now += seconds;
    },
    isBusyDuring: async (seconds) => {
      now += seconds;
      return busy.some(([from, until]) => from < now && until > now - seconds);
    },
    collect: () => void collections.push(now),
  });
  return collections;
}

t.test('an idle thread collects 20 and 200 seconds after its start', async (t) => {
  t.same(await collectionsWith([0, 5]), [20, 200]);
});

t.test('a busy thread collects after its load has ended', async (t) => {
  t.same(await collectionsWith([0, 35], [100, 600]), [50, 610]);
});

t.test('a thread that is held up is occupied, although it allocates nothing', async (t) => {
  const keepRunning = setInterval(() => {}, 1_000);
  t.teardown(() => clearInterval(keepRunning));
  await nextTurn();
  const observed = isOccupiedDuring(1);
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 1_000);
  t.equal(await observed, true);
  t.equal(await isOccupiedDuring(3), false, 'a thread that only waits for events is not');
});

t.test('malloc is trimmed every ten seconds, but only once a minute under load', async (t) => {
  const trims: number[] = [];
  let now = 0;
  const isBusy = async (seconds: number): Promise<boolean> => {
    now += seconds;
    if (now > 110) throw new Error('enough');
    return now > 20 && now < 100;
  };
  await t.rejects(
    keepMallocTrimmed(() => trims.push(now), isBusy),
    /enough/,
  );
  t.strictSame(trims, [10, 20, 80, 100, 110]);
});
