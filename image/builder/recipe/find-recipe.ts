/** Finds the file of a recipe. The published recipes need no path: `cloud-x86_64` is enough. */
import { readdirSync, statSync } from 'node:fs';
import path from 'node:path';
import { nearestWord } from '../../../runtime/config/did-you-mean.ts';
import { BuildError } from '../../base/build-error.ts';
import { checkout } from '../../base/checkout.ts';

const directory = path.join(checkout, 'recipes');
const ending = /\.ya?ml$/;

/** The names of the published recipes. */
export function publishedRecipes(): readonly string[] {
  return readdirSync(directory)
    .filter((file) => ending.test(file))
    .map((file) => file.replace(ending, ''))
    .sort();
}

/** Returns the path of a published recipe, or null if there is none with this name. */
export function publishedRecipe(name: string): string | null {
  return publishedRecipes().includes(name) ? path.join(directory, `${name}.yaml`) : null;
}

/** Whether this can be read as a file. Standard input (`/dev/stdin`) counts too. */
export function isReadable(file: string): boolean {
  return statSync(file, { throwIfNoEntry: false })?.isDirectory() === false;
}

/** @throws BuildError with the code `usage` */
export function findRecipe(name: string): string {
  const published = publishedRecipe(name);
  if (published !== null) return path.relative('', published);
  if (ending.test(name)) return name;
  if (statSync(name, { throwIfNoEntry: false })?.isDirectory())
    throw new BuildError(
      'usage',
      `"${name}" is a folder: name a recipe in it, such as ${path.join(name, 'edge.yaml')}`,
    );
  const nearest = nearestWord(name, publishedRecipes());
  const meant = nearest === undefined ? '' : ` Did you mean ${nearest}?`;
  throw new BuildError(
    'usage',
    `"${name}" is not a recipe: name a file that ends in .yaml, or one of these: ${publishedRecipes().join(', ')}.${meant}`,
  );
}
