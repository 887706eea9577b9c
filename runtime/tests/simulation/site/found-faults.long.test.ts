/** Histories that have shown a fault. A seed keeps its plan, but not its timing, as the code changes. */
import t from 'tap';
import { runSeeds } from '../seed-pool.ts';

const faults = new Map([
  [78, 'a machine copies an update although one link is broken'],
  [127, 'a bystander that breaks during a machine’s turn does not fail a good version for good'],
  [291_570, 'an uploaded release that was stopped reaches all machines when it passes'],
  [139_745_514, 'the files of a migration that has filled the disk give way to the earlier release'],
  [254_159_853, 'these files also give way if their Job fails before the node reports its full disk'],
  [366_229_430, 'a release does not pass before it has a pod'],
  [464_635_796, 'a machine that is lost just before a trial only postpones the release'],
  [464_635_983, 'a recovery during a migration starts no older program'],
  [464_636_231, 'a leader that has restarted quickly is no copy of itself'],
  [672_364_011, 'a release can follow one that has filled the disk'],
  [712_746_273, 'a good release is not undone while the machine of its local volume is off'],
]);

t.setTimeout(900_000);

t.test('the faults that the simulated site has found stay repaired', async (t) => {
  await runSeeds({
    subject: 'site',
    seeds: [...faults.keys()],
    steps: 0,
    jobs: 1,
    onResult: ({ seed, failure }) => t.strictSame(failure, null, faults.get(seed)!),
  });
});
