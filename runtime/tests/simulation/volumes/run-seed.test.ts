import { readFileSync } from 'node:fs';
import t from 'tap';
import { mutations } from './mutations.ts';
import { runSeed } from './run-seed.ts';

t.test('the arbiter loses no write, and the volume comes back', async (t) => {
  t.same(Array.from({ length: 200 }, (_, seed) => runSeed(seed + 1) ?? []).flat(), []);
});

t.test('a disk may fail while the other copy is being replaced', async (t) => {
  for (const seed of [6095, 6233, 7373, 10_850, 20_984]) t.equal(runSeed(seed), null, `seed ${seed}`);
});

t.test('each mutation changes text that occurs once', async (t) => {
  for (const [name, { file, find }] of Object.entries(mutations))
    t.equal(readFileSync(file, 'utf8').split(find).length, 2, name);
});
