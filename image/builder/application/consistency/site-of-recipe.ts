/** Describes the site that a recipe makes, for `checkApplication`. Pure. */
import type { Recipe } from '../../recipe/schema.ts';
import type { Site } from './application.ts';

export function siteOfRecipe(recipe: Recipe): Site {
  const isOff: Site['isOff'] = (name) => !recipe.addons[name]?.enabled;
  return {
    isOff,
    isPartial: !isOff('fleet') || (recipe.agent.manifests?.sources ?? []).length > 0,
    expectedNodes: recipe.cluster?.expect,
    files: recipe.files.map(({ path }) => path),
    hasPackages: recipe.packages.length > 0,
  };
}
