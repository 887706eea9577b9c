/** Describes the site that a recipe makes, for `checkApplication`. Pure. */
import { hasEditionInRules } from '../../../../runtime/components/manifests/defaults/apply-defaults.ts';
import type { ParsedManifest } from '../../../../runtime/components/manifests/parse/parse-manifests.ts';
import type { Recipe } from '../../recipe/schema.ts';
import type { Site } from './application.ts';

/** @param manifests before `applyDefaults` */
export function siteOfRecipe(recipe: Recipe, manifests: readonly ParsedManifest[]): Site {
  const isOff: Site['isOff'] = (name) => !recipe.addons[name]?.enabled;
  return {
    hasEdition: recipe.edition !== undefined || hasEditionInRules(manifests),
    isOff,
    isPartial: !isOff('fleet') || (recipe.agent.manifests?.sources ?? []).length > 0,
    expectedNodes: recipe.cluster?.expect,
    files: recipe.files.map(({ path }) => path),
    hasPackages: recipe.packages.length > 0,
  };
}
