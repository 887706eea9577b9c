import t from 'tap';
import type { RunResult } from '../run-result.ts';
import { runSeeds } from '../seed-pool.ts';
import { planHistory } from './history/choose-plan.ts';
import type { Plan } from './history/plan.ts';

/** The first seed with such a plan, so that the choice outlasts a change of `plan.ts`. */
function firstSeed(suits: (plan: Plan) => boolean): number {
  for (let seed = 1; ; seed += 1) {
    const plan = planHistory(seed);
    if (plan.heartbeatMilliseconds === 500 && suits(plan)) return seed;
  }
}

const repeated = firstSeed(
  ({ machines, claim, versions, faults, faultCount }) =>
    machines === 3 &&
    claim === 'replicated' &&
    versions.length === 0 &&
    faults.includes('powerCut') &&
    faultCount === 2,
);
const others = [
  firstSeed(
    ({ machines, hasApplication, faults }) =>
      machines === 5 && !hasApplication && faults.includes('powerCut'),
  ),
  firstSeed(
    ({ hasWitness, hasApplication, faults }) => hasWitness && !hasApplication && faults.includes('blackout'),
  ),
  firstSeed(({ machines, versions }) => machines === 1 && versions.join() === 'crashes the application'),
  firstSeed(
    ({ machines, versions, faultCount }) => machines === 3 && versions.join() === 'good' && faultCount === 1,
  ),
];

t.setTimeout(900_000);

t.test('simulated sites keep their promises, and a seed repeats exactly after other seeds', async (t) => {
  const results: RunResult[] = [];
  const seeds = [repeated, ...others, repeated];
  await runSeeds({
    subject: 'site',
    seeds,
    steps: 0,
    jobs: 1,
    onResult: (result) => results.push(result) > 0,
  });
  for (const { seed, failure } of results)
    t.strictSame(failure, null, `npm run simulate -- --site --seed ${seed} --seeds 1 --trace`);
  t.strictSame(results.at(-1), results[0]);
  t.equal(new Set(results.map(({ traceHash }) => traceHash)).size, seeds.length - 1, 'other seeds differ');
});
