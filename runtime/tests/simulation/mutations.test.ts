import { readFileSync } from 'node:fs';
import path from 'node:path';
import t from 'tap';
import { mutations as ofDatastore } from './mutations.ts';
import { shortcuts } from './site/bundle.ts';
import { mutations as ofSite } from './site/mutations.ts';
import { mutations as ofWorkloads } from './workloads/mutations.ts';

const checkout = path.resolve(import.meta.dirname, '../../..');

t.test('mutations replace text that occurs once in its file, and their test files exist', async (t) => {
  const ofShortcuts = { name: 'the shortcuts of the simulated site', patches: shortcuts, test: null };
  for (const { name, patches, test } of [...ofDatastore, ...ofWorkloads, ...ofSite, ofShortcuts]) {
    for (const { file, find } of patches) {
      const parts = readFileSync(path.join(checkout, file), 'utf8').split(find);
      t.equal(parts.length, 2, `${name}: ${file} must contain this text exactly once: ${find}`);
    }
    if (test !== null)
      t.doesNotThrow(() => readFileSync(path.join(checkout, test)), `${name}: ${test} exists`);
  }
});
