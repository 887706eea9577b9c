import t from 'tap';
import { fakeClock } from '../testing/fake-clock.ts';
import { createLog } from './logging/log.ts';
import { repeat, retry, Trigger } from './repeat.ts';

const minute = 60_000;

function openLoop() {
  const [clock, stop] = [fakeClock(), new AbortController()];
  const [times, warnings]: [number[], number[]] = [[], []];
  const log = createLog(() => warnings.push(clock.now()), 'warn');
  const note = (): void => void times.push(clock.now());
  return { loop: { clock, log, signal: stop.signal }, clock, stop, times, warnings, note };
}

t.test('repeat pauses as a round asks, or else as usual, and leaves no timer', async (t) => {
  const { loop, clock, stop, times, note } = openLoop();
  const pauses = [10, undefined, 20];
  const ended = repeat({ ...loop, everyMilliseconds: 50, waitsFirst: true }, () => {
    note();
    return pauses.shift();
  });
  await clock.advance(150);
  stop.abort();
  await ended;
  t.strictSame([times, clock.timers()], [[50, 60, 110, 130], 0]);
});

t.test('repeat waits for its inputs, and runs once for each group of changes', async (t) => {
  const { loop, clock, stop, times, note } = openLoop();
  const [changes, synced] = [new Trigger(), Promise.withResolvers<void>()];
  const watches = [{ listen: changes.listen, synced: synced.promise }];
  const ended = repeat({ ...loop, watches, minPauseMilliseconds: 1_000 }, note);
  await clock.advance(100);
  synced.resolve();
  await clock.advance(200);
  changes.fire();
  changes.fire();
  await clock.advance(minute - 300);
  changes.fire();
  await clock.advance(60 * minute);
  stop.abort();
  await ended;
  t.strictSame([times, clock.timers()], [[100, 1_100, minute + 10], 0]);
});

t.test('repeat runs again after a change during a round', async (t) => {
  const { loop, clock, stop, times, note } = openLoop();
  const changes = new Trigger();
  void repeat({ ...loop, watches: [changes] }, () => {
    if (times.length === 0) changes.fire();
    note();
  });
  await clock.advance(minute);
  stop.abort();
  t.strictSame(times, [0, 10]);
});

t.test('repeat retries after growing pauses, up to its usual pause', async (t) => {
  const { loop, clock, stop, times, note } = openLoop();
  void repeat({ ...loop, everyMilliseconds: 5_000, failure: 'no soup' }, () => {
    note();
    if (times.length !== 6) throw new Error('cold');
  });
  await clock.advance(23_500);
  stop.abort();
  t.strictSame(times, [0, 1_000, 3_000, 7_000, 12_000, 17_000, 22_000, 23_000]);
});

t.test('repeat warns once: when an unusual failure repeats, or a usual one lasts', async (t) => {
  const warningsFor = async (error: Error, fails = (_round: number) => true) => {
    const { loop, clock, stop, times, warnings, note } = openLoop();
    void repeat({ ...loop, everyMilliseconds: minute, failure: 'no soup' }, () => {
      note();
      if (fails(times.length)) throw error;
    });
    await clock.advance(20 * minute);
    stop.abort();
    return warnings;
  };
  t.strictSame(await warningsFor(new Error('cold')), [1_000]);
  t.strictSame(await warningsFor(new Error('cold'), (round) => round % 2 === 0), []);
  t.strictSame(await warningsFor(Object.assign(new Error(), { reason: 'Conflict', code: 409 })), [303_000]);
  t.strictSame(await warningsFor(Object.assign(new Error(), { code: 'notLeader' })), [303_000]);
});

t.test('repeat does not hide an unexpected error', async (t) => {
  await t.rejects(
    repeat(openLoop().loop, () => Promise.reject(new Error('a bug'))),
    /a bug/,
  );
});

t.test('retry ends with the first success, or with its signal', async (t) => {
  const { loop, clock, stop, times } = openLoop();
  const first = retry({ ...loop, everyMilliseconds: 100 }, () => times.push(clock.now()) === 3);
  const second = retry({ ...loop, everyMilliseconds: 100 }, () => false);
  await clock.advance(1_000);
  stop.abort();
  t.strictSame([await first, await second, times], [true, false, [0, 100, 200]]);
});
