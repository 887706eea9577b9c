import t from 'tap';
import { isLongRun } from '../../testing/long-run.ts';
import { regressions } from './regressions.ts';
import { runSeed } from './run-seed.ts';

t.setTimeout(3_000_000);

t.test('runSeed finds no broken rule for a few seeds', async (t) => {
  t.setTimeout(1_200_000);
  for (let seed = 1; seed <= (isLongRun ? 20 : 8); seed++) {
    const { failure, acknowledged, faults } = await runSeed(seed, 16_000);
    t.equal(failure, null, `seed ${seed}: ${failure?.message}`);
    t.ok(acknowledged > 0, `the clients of seed ${seed} have had successful operations`);
    t.ok(Object.keys(faults).length > 0, `seed ${seed} has had faults`);
  }
});

t.test('runSeed finds no broken rule for the seeds that found a bug in the past', async (t) => {
  t.setTimeout(1_200_000);
  for (const { seed, steps, found } of regressions) {
    const { failure } = await runSeed(seed, steps);
    t.equal(failure, null, `seed ${seed}, which once found this bug: ${found}: ${failure?.message}`);
  }
});

t.test(
  'runSeed gives the same trace for the same seed, and different traces for different seeds',
  async (t) => {
    t.setTimeout(1_200_000);
    const [one, again, other] = [await runSeed(7, 5_000), await runSeed(7, 5_000), await runSeed(8, 5_000)];
    t.same(again, one);
    t.not(other.traceHash, one.traceHash);
  },
);
