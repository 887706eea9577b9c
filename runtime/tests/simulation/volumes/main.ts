/** `npm run simulate:volumes -- [SEEDS] [FIRST]`: stops at the first violation. */
import { runSeed } from './run-seed.ts';

const [count = 10_000, first = 1] = process.argv.slice(2).map(Number);
let report = `No violation in ${count} seeds.`;
if (!Number.isInteger(count + first)) {
  report = 'Usage: npm run simulate:volumes -- [SEEDS] [FIRST]';
  process.exitCode = 2;
}
for (let seed = first; seed < first + count && !process.exitCode; seed += 1) {
  const violation = runSeed(seed);
  if (violation === null) continue;
  report = `FAILED  Seed ${seed}: ${violation}`;
  process.exitCode = 1;
}
process.stdout.write(`${report}\n`);
