import t from 'tap';
import { pick, seededRandom } from '../../../raft/testing/seeded-random.ts';
import { runFaults } from '../testing/fault-run.ts';
import type { Fault } from '../testing/simulated-site.ts';

t.setTimeout(1_800_000);

/** Together, the runs cut the power after each write. */
const period = 12;

for (let offset = 0; offset < period; offset += 1)
  t.test(`releases get the right verdicts with a power cut at write ${offset} of every ${period}`, (t) => {
    const random = seededRandom(offset);
    let writes = 0;
    return runFaults(t, () => {
      writes += 1;
      return writes % period === offset ? 'power' : pick<Fault>(random, ['leader', null, null]);
    });
  });
