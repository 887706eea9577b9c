import { statSync } from 'node:fs';
import path from 'node:path';
import t from 'tap';
import { checkout } from '../base/checkout.ts';
import { planImage } from './plan/plan.ts';
import { readRecipe } from './recipe/parse.ts';
import { addUpdateRoot } from './signing/build-keys.ts';
import { developmentKeys } from './signing/development-keys.ts';
import { signerOf } from './signing/signer.ts';
import { describeBuild, makeOutputDirectory, type PublishOptions, writeSources } from './write-output.ts';

const outputDirectory = t.testdir({
  'r.yaml':
    'extends: cloud-x86_64\nupdate: { source: "https://shop:sesame@updates.example/a/?token=sesame" }',
  'old.recipe.yaml': '',
});
const recipeFile = path.join(outputDirectory, 'r.yaml');
const parsed = await readRecipe(recipeFile);
const signer = await addUpdateRoot(signerOf(await developmentKeys()), null);
const options = {
  parsed,
  recipeFile,
  outputDirectory,
  signer,
  plan: planImage(parsed, '1'),
  checkout,
  lock: {},
} as unknown as PublishOptions;

t.test('the report of a build names the update source without its credentials', async (t) => {
  t.equal((await describeBuild(options)).updates?.source, 'https://updates.example/a/');
});

t.test(
  'only its owner can read the recipe beside an image, also if it replaces an earlier one',
  async (t) => {
    await writeSources(options, { lock: 'lock.json', recipe: 'old.recipe.yaml' }, { node: '', kernel: '' });
    t.equal(statSync(path.join(outputDirectory, 'old.recipe.yaml')).mode & 0o777, 0o600);
  },
);

t.test('only its owner can enter a new directory for the output', async (t) => {
  const directory = path.join(outputDirectory, 'out', 'shop');
  await makeOutputDirectory(directory);
  t.equal(statSync(directory).mode & 0o777, 0o700);
});
