/**
 * `trivet recipe new|check|show|schema`: writes a new recipe, checks recipes, prints one merged with those
 * that it extends, or prints the schema for editors.
 */
import { stringify } from 'yaml';
import { BuildError } from '../build-error.ts';
import { version as builderVersion } from '../checkout.ts';
import { planImage } from '../plan/plan.ts';
import { findRecipe, isReadable } from '../recipe/find-recipe.ts';
import { recipeJsonSchema } from '../recipe/json-schema.ts';
import { readRecipe } from '../recipe/parse.ts';
import { resolveRecipe } from '../recipe/resolve.ts';
import { warnAbout } from '../recipe/warnings.ts';
import { newRecipe } from './new-recipe.ts';

export interface RecipeCommandOptions {
  readonly action: string;
  /** Files or names of published recipes. For `new`, the name of the new recipe. */
  readonly recipes: readonly string[];
  /** The published recipe that a new one extends. */
  readonly base: string;
  readonly json: boolean;
}

export async function recipeCommand({ action, recipes, base, json }: RecipeCommandOptions): Promise<void> {
  if (action === 'schema') {
    process.stdout.write(recipeJsonSchema());
    return;
  }
  if (!['new', 'check', 'show'].includes(action)) {
    throw new BuildError(
      'usage',
      `trivet recipe ${action}: there is no such action; use new NAME, check FILE, show FILE or schema.`,
    );
  }
  const [first, ...others] = recipes;
  if (first === undefined) {
    const needed = action === 'new' ? 'a name for the recipe' : 'the file of a recipe';
    throw new BuildError('usage', `trivet recipe ${action} needs ${needed}.`);
  }
  if (others.length > 0 && action !== 'check')
    throw new BuildError('usage', `trivet recipe ${action} takes one recipe: leave out ${others.join(' ')}.`);
  if (action === 'new') newRecipe(first, base);
  else if (action === 'show') await showRecipe(fileOf(first), json);
  else await checkRecipes(recipes.map(fileOf), json);
}

/** Finds the file of a recipe. Unlike `trivet build`, accepts files with any name, and standard input. */
function fileOf(name: string): string {
  return isReadable(name) ? name : findRecipe(name);
}

async function showRecipe(file: string, json: boolean): Promise<void> {
  const { extends: _, ...written } = (await readRecipe(file)).written;
  process.stdout.write(json ? `${JSON.stringify(written, null, 2)}\n` : stringify(written));
}

/** Checks all recipes, also if one of them has faults. */
async function checkRecipes(files: readonly string[], json: boolean): Promise<void> {
  const reports: RecipeReport[] = [];
  const problems: string[] = [];
  for (const file of files) {
    try {
      const report = await checkRecipe(file);
      reports.push(report);
      if (!json) printReport(report);
    } catch (error) {
      if (files.length === 1 || !(error instanceof BuildError)) throw error;
      problems.push(error.message);
    }
  }
  if (json) process.stdout.write(`${JSON.stringify(files.length === 1 ? reports[0] : reports, null, 2)}\n`);
  if (problems.length > 0) throw new BuildError('recipe', problems.join('\n'));
}

interface RecipeReport {
  readonly ok: true;
  readonly recipe: string;
  readonly images: readonly {
    readonly file: string;
    readonly architecture: string;
    readonly target: string;
  }[];
  readonly warnings: readonly string[];
}

async function checkRecipe(file: string): Promise<RecipeReport> {
  const parsed = await readRecipe(file);
  // Also check that the files named in the recipe exist, as the build does.
  await resolveRecipe(parsed, file);
  const images = parsed.recipe.architecture.map((architecture) => {
    const plan = planImage(parsed, builderVersion, architecture);
    return { file: `${plan.fileName}.raw`, architecture, target: plan.target.name };
  });
  return { ok: true, recipe: file, images, warnings: warnAbout(parsed.recipe) };
}

function printReport({ recipe, images, warnings }: RecipeReport): void {
  for (const warning of warnings) process.stderr.write(`warning: ${warning}\n`);
  const lines = images.map((image) => `  ${image.file} (${image.target}, ${image.architecture})\n`);
  process.stdout.write(`${recipe} is in order; it builds\n${lines.join('')}`);
}
