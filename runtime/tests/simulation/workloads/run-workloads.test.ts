import t from 'tap';
import { isLongRun } from '../../../testing/long-run.ts';
import { runWorkloads } from './run-workloads.ts';

t.setTimeout(3_000_000);

t.test('runWorkloads finds no broken rule for a few seeds', async (t) => {
  t.setTimeout(1_200_000);
  for (const seed of isLongRun ? [1, 2, 3] : [1]) {
    const { failure, applications, faults } = await runWorkloads(seed);
    t.equal(failure, null, `seed ${seed}: ${failure?.message}`);
    t.ok(applications > 3 && Object.keys(faults).length > 0, `seed ${seed} has had users and faults`);
  }
});

t.test('runWorkloads gives the same trace for the same seed', async (t) => {
  t.setTimeout(1_200_000);
  const { traceHash } = await runWorkloads(4);
  t.equal((await runWorkloads(4)).traceHash, traceHash);
  t.not((await runWorkloads(5)).traceHash, traceHash);
});
