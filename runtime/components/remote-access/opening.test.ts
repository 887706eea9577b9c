import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import t, { type Test } from 'tap';
import { Opening } from './opening.ts';

const minute = 60_000;

/** A machine whose monotonic clock begins again at each boot. */
function machine(t: Test, date = Date.UTC(2026, 0, 1)) {
  const file = `${t.testdir()}/opening.json`;
  const time = { now: 0, date };
  const clock = { now: () => time.now, wallNow: () => time.date, after: () => () => {} };
  const pass = (milliseconds: number) =>
    Object.assign(time, { now: time.now + milliseconds, date: time.date + milliseconds });
  const boot = () => {
    time.now = 0;
    return new Opening(file, clock);
  };
  return { file, time, pass, boot };
}

t.test('an opening ends on time although the date goes back', async (t) => {
  const { time, pass, boot } = machine(t);
  const opening = boot();
  t.equal(opening.now().millisecondsLeft, 0);
  opening.set(10 * minute, 'ada');
  time.date = 0;
  pass(9 * minute);
  t.equal(opening.now().millisecondsLeft, minute);
  pass(minute);
  t.equal(opening.now().millisecondsLeft, 0);
});

t.test('restarts with a clock in 1970 use the time up', async (t) => {
  const { time, pass, boot } = machine(t);
  let opening = boot();
  opening.set(2 * minute, 'ada');
  for (const left of [90_000, 50_000, 10_000, 0]) {
    await opening.save();
    time.date = 0;
    opening = boot();
    t.equal(opening.now().millisecondsLeft, left);
    pass(10_000);
  }
});

t.test('an opening has ended after a long power cut, as soon as the date is known', async (t) => {
  const { time, boot } = machine(t);
  const before = boot();
  before.set(60 * minute, 'ada');
  await before.save();
  const opening = boot();
  t.ok(opening.now().millisecondsLeft > 0);
  for (const date of [time.date + 61 * minute, time.date]) {
    time.date = date;
    t.equal(opening.now().millisecondsLeft, 0);
  }
});

t.test('a closing reaches a machine that has missed it, even from a clock that is behind', async (t) => {
  const [one, other] = [machine(t).boot(), machine(t, 0).boot()];
  one.set(60 * minute, 'ada');
  other.adopt(one.now());
  t.has(other.now(), { operator: 'ada', millisecondsLeft: 60 * minute });
  other.set(0, 'bob');
  other.adopt(one.now());
  one.adopt(other.now());
  t.strictSame([one.now().millisecondsLeft, other.now().millisecondsLeft], [0, 0]);
});

t.test('a damaged file, or one that could not be replaced, opens nothing', async (t) => {
  const { file, boot } = machine(t);
  writeFileSync(file, '{"serial":');
  const opening = boot();
  t.equal(opening.now().millisecondsLeft, 0);
  opening.set(60 * minute, 'ada');
  await opening.save();
  mkdirSync(`${file}.new`);
  opening.set(0, 'ada');
  await t.rejects(opening.save());
  t.notOk(existsSync(file));
});
