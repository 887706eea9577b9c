/**
 * `trivet recipe new|check|show|render|schema`: writes a new recipe, checks recipes, prints one merged with
 * those that it extends, prints its objects, or prints the schema for editors.
 */

import { stringify } from 'yaml';
import type { Input } from '../../runtime/cli/words/command.ts';
import { BuildError } from '../base/build-error.ts';
import { findRecipe, isReadable } from '../builder/recipe/find-recipe.ts';
import { recipeJsonSchema } from '../builder/recipe/json-schema.ts';
import { readRecipe } from '../builder/recipe/parse.ts';
import { checkDevices } from './check-devices.ts';
import { checkRecipes } from './check-recipes.ts';
import { newRecipe } from './new-recipe.ts';

export async function recipeCommand(input: Input): Promise<void> {
  const [action = '', ...recipes] = input.args;
  const [previous, json] = [input.text('previous'), input.flag('json')];
  if (previous !== undefined && recipes.length > 1)
    throw new BuildError(
      'usage',
      '--previous is for the check of one recipe: trivet recipe check FILE --previous FILE',
    );
  if (action === 'check-devices') {
    const [recipe, list] = recipes;
    if (recipe === undefined || list === undefined || recipes.length > 2)
      throw new BuildError(
        'usage',
        'trivet recipe check-devices takes a recipe, and a file with a list of devices.',
      );
    return checkDevices(fileOf(recipe), list, { architecture: input.text('arch'), json });
  }
  if (action === 'schema') {
    process.stdout.write(recipeJsonSchema());
    return;
  }
  if (!['new', 'check', 'show', 'render'].includes(action)) {
    throw new BuildError(
      'usage',
      `trivet recipe ${action}: there is no such action; use new NAME, check FILE, check-devices FILE LIST, show FILE, render FILE or schema.`,
    );
  }
  const [first, ...others] = recipes;
  if (first === undefined) {
    const needed = action === 'new' ? 'a name for the recipe' : 'the file of a recipe';
    throw new BuildError('usage', `trivet recipe ${action} needs ${needed}.`);
  }
  if (others.length > 0 && action !== 'check')
    throw new BuildError('usage', `trivet recipe ${action} takes one recipe: leave out ${others.join(' ')}.`);
  if (action === 'new') await newRecipe(first, input.text('extends') ?? '');
  else if (action === 'render')
    await (await import('./render-recipe.ts')).renderRecipe(fileOf(first), input.flag('secrets'));
  else if (action === 'show') await showRecipe(fileOf(first), json);
  else await checkRecipes(recipes.map(fileOf), json, previous);
}

/** Finds the file of a recipe. Unlike `trivet build`, accepts files with any name, and standard input. */
function fileOf(name: string): string {
  return isReadable(name) ? name : findRecipe(name);
}

async function showRecipe(file: string, json: boolean): Promise<void> {
  const { extends: _, ...written } = (await readRecipe(file)).written;
  process.stdout.write(json ? `${JSON.stringify(written, null, 2)}\n` : stringify(written));
}
