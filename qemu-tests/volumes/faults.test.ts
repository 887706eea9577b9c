import t from 'tap';
import { seededRandom } from '../../runtime/raft/testing/seeded-random.ts';
import { faults, planFaults } from './faults.ts';

t.test('planFaults reaches the counts exactly, and uses every fault', async (t) => {
  const wanted = { cuts: 100, partitions: 30, hangs: 3 };
  const plan = planFaults(seededRandom(1), wanted);
  const counts = { cuts: 0, partitions: 0, hangs: 0 };
  for (const { kind, count = 1 } of plan.map((name) => faults[name]!)) counts[kind] += count;
  t.same(counts, wanted);
  t.same([...new Set(plan)].sort(), Object.keys(faults).sort());
  t.same(planFaults(seededRandom(1), { ...wanted, cuts: 7 }, ['cut-all']), ['cut-all', 'cut-all']);
});
