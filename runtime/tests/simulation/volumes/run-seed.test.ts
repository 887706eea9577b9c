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

t.test('a restore does not bring back copies that have seen their successors', async (t) => {
  for (const seed of [32_472, 401_514]) t.equal(runSeed(seed), null, `seed ${seed}`);
});

t.test('the only copy comes back after a disk error, although an earlier peer has outdated it', async (t) => {
  t.equal(runSeed(22_978), null);
});

t.test('each mutation changes text that occurs once', async (t) => {
  for (const [name, { file, find }] of Object.entries(mutations))
    t.equal(readFileSync(file, 'utf8').split(find).length, 2, name);
});
