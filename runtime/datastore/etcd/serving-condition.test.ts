import t from 'tap';
import { steppedClock } from '../testing/stepped-clock.ts';
import { ServingCondition } from './serving-condition.ts';

function openClock() {
  const clock = steppedClock();
  const pass = async (milliseconds: number): Promise<void> => {
    clock.advance(milliseconds);
    await new Promise(setImmediate);
  };
  return { clock, pass };
}

t.test('ServingCondition notices a new leader within 200 milliseconds', async (t) => {
  const { clock, pass } = openClock();
  let hasLeader = false;
  const probe = async (): Promise<void> => {
    if (!hasLeader) throw new Error('no leader');
  };
  const condition = new ServingCondition({ clock, probe, electionMilliseconds: 500 });
  await pass(0);
  t.equal(condition.obstacle, 'no leader');
  hasLeader = true;
  await pass(200);
  t.equal(condition.obstacle, null);
  t.notOk(condition.lost.aborted);
  condition.close();
});

t.test('ServingCondition aborts `lost` if a probe is not answered in time', async (t) => {
  const { clock, pass } = openClock();
  let answers = true;
  const condition = new ServingCondition({
    clock,
    electionMilliseconds: 500,
    probe: () => (answers ? Promise.resolve() : new Promise(() => {})),
  });
  await pass(0);
  const { lost } = condition;
  answers = false;
  await pass(2_000);
  t.notOk(lost.aborted);
  await pass(6_000);
  t.ok(lost.aborted);
  t.match(condition.obstacle, /no connection to a leader/);
  condition.close();
});

t.test('ServingCondition outlasts an election with a long timeout', async (t) => {
  const { clock, pass } = openClock();
  const probe = () => new Promise(() => {});
  const condition = new ServingCondition({ clock, probe, electionMilliseconds: 5_000 });
  await pass(14_000);
  t.notOk(condition.lost.aborted);
  await pass(1_000);
  t.ok(condition.lost.aborted);
  condition.close();
});

t.test('ServingCondition keeps the watches of a slow node while it has a leader', async (t) => {
  const { clock, pass } = openClock();
  const late = (hasLeader: () => Promise<boolean>) =>
    new ServingCondition({ clock, probe: () => new Promise(() => {}), hasLeader, electionMilliseconds: 500 });
  const [slow, cutOff] = [late(async () => true), late(async () => clock.now() < 20_000)];
  const silent = late(() => new Promise(() => {}));
  const lostAt = new Map<ServingCondition, number>();
  for (let seconds = 1; seconds <= 70; seconds += 1) {
    await pass(1_000);
    for (const one of [slow, cutOff, silent])
      if (one.lost.aborted && !lostAt.has(one)) lostAt.set(one, seconds);
  }
  t.strictSame(
    [slow, cutOff, silent].map((one) => lostAt.get(one)),
    [60, 20, 60],
  );
  t.match(cutOff.obstacle, /no connection to a leader|not answered/);
  for (const one of [slow, cutOff, silent]) one.close();
});
