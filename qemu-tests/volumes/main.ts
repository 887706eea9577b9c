/** `npm run faults:volumes`: power cuts, partitions and hanging machines under replicated volumes. */
import { randomInt } from 'node:crypto';
import { seededRandom } from '../../runtime/raft/testing/seeded-random.ts';
import { chooseFrom, readNumber, readWords, runCommand } from '../long-command.ts';
import { runFaults } from './fault-run.ts';
import { faults, planFaults } from './faults.ts';
import { say, withStorage } from './with-storage.ts';

runCommand('faults:volumes', async () => {
  const words = readWords(process.argv.slice(2), {
    cuts: { type: 'string', default: '100' },
    partitions: { type: 'string', default: '30' },
    hangs: { type: 'string', default: '3' },
    volumes: { type: 'string', default: '3' },
    seed: { type: 'string', default: String(randomInt(2 ** 31)) },
    only: { type: 'string' },
    each: { type: 'boolean', default: false },
    fast: { type: 'boolean', default: false },
    keep: { type: 'boolean', default: false },
  });
  const count = (name: 'cuts' | 'partitions' | 'hangs'): number => readNumber(name, words[name], 0, 1_000);
  const counts = { cuts: count('cuts'), partitions: count('partitions'), hangs: count('hangs') };
  const volumes = readNumber('volumes', words.volumes, 1, 20);
  const random = seededRandom(readNumber('seed', words.seed, 0, 2 ** 32 - 1));
  const names = chooseFrom('only', words.only, Object.keys(faults));
  const plan = words.each ? names : planFaults(random, counts, [...names]);
  say(`Seed ${words.seed}: ${plan.length} faults on ${volumes} volumes. The machines boot.`);
  await withStorage(words, (lab) => runFaults(lab, { plan, volumes, isFast: words.fast, random, say }));
});
