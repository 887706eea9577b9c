/**
 * Three releases of a shop with a page (a Deployment) and a ledger (a StatefulSet). Each has new image tags.
 * The programs of release 3 end at once. The test creates the ledger's claim, so that all sites share the
 * builds.
 */
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { oncePerRun } from '../../../image/base/cache/testing/once-per-run.ts';
import { makePatch } from '../../../image/builder/updates/testing/make-patch.ts';
import { buildRecipe, readBuildReport } from '../../trivet-command.ts';

const directory = path.resolve(import.meta.dirname, '../../../out/shop');

/** With `TRIVET_IMAGE_IS_BUILT=1`, the files in out/ are used as they are. */
export async function buildShop(version: 1 | 2 | 3): Promise<{ raw: string; update: string }> {
  const outputDirectory = path.join(directory, String(version));
  if (process.env.TRIVET_IMAGE_IS_BUILT !== '1')
    await oncePerRun(`shop ${version}`, () => {
      process.stdout.write(`# building release ${version}\n`);
      const recipe = writeRecipe(`shop-${version}`, recipeOf(version));
      return buildRecipe(recipe, { outputDirectory, quiet: true });
    });
  const { raw, update } = readBuildReport(outputDirectory).files;
  return { raw: path.join(outputDirectory, raw), update: path.join(outputDirectory, update) };
}

/**
 * Writes the recipes of a shop that updates itself from the lab's router. Trivet 0.5.0 can build the first.
 * @returns their paths in the checkout
 */
export function writeUpgradeRecipes(): { readonly before: string; readonly after: string } {
  const withSource = (version: 1 | 2): string =>
    recipeOf(version).replace(/^update: \{/m, '$& source: "http://10.77.0.2/",');
  return {
    before: path.relative('.', writeRecipe('shop-before', withSource(1))),
    after: path.relative('.', writeRecipe('shop-after', withSource(2))),
  };
}

function recipeOf(version: 1 | 2 | 3): string {
  return readFileSync(path.join(import.meta.dirname, 'shop.yaml.in'), 'utf8')
    .replaceAll('@VERSION@', String(version))
    .replaceAll('@TRIAL@', version === 3 ? '120' : '900');
}

function writeRecipe(name: string, text: string): string {
  const file = path.join(directory, `${name}.yaml`);
  mkdirSync(directory, { recursive: true });
  writeFileSync(file, text);
  return file;
}

/** Returns the file of the patch between two built updates. */
export async function patchBetween(from: string, to: string): Promise<string> {
  const file = to.replace(/update$/, 'patch');
  const publicKey = readFileSync(path.join(path.dirname(to), 'image.pub'), 'utf8');
  if (process.env.TRIVET_IMAGE_IS_BUILT !== '1' || !existsSync(file))
    writeFileSync(file, await makePatch(readFileSync(from), readFileSync(to), publicKey));
  return file;
}
