/** The recipe of a witness extends that of its site, and leaves the application out. Pure. */
import type { Conflict } from '../../../runtime/config/conflicts.ts';
import type { Recipe } from './schema.ts';

type Fields = Readonly<Record<string, unknown>>;

const applicationLists = ['images', 'manifests', 'charts', 'kustomize'] as const;
const ofApplication = [...applicationLists, 'compose', 'secrets', 'release', 'pullImages', 'ship'];
/** `data` and `secureBoot` are inherited, so that no protection of the cluster's keys ends unnoticed. */
const ofTarget = ['installer', 'formats', 'guestAgents', 'board', 'kernel', 'console', 'sizes'];

/** Returns the fields that a witness for this target takes from the recipe of the other machines. */
export function inheritedByWitness(site: Fields, target: unknown = site.target): Fields {
  const left = [...ofApplication, ...(target === site.target ? [] : ofTarget)];
  return Object.fromEntries(Object.entries(site).filter(([field]) => !left.includes(field)));
}

export function witnessConflicts(recipe: Recipe): readonly Conflict[] {
  if (!recipe.node?.witness) return [];
  const message =
    'is of no use on a witness, which runs no pods: move node.witness into a recipe that extends this one, or use "trivet flash --witness"';
  const used = [
    ...applicationLists.filter((field) => recipe[field].length > 0),
    ...(recipe.compose ? ['compose'] : []),
  ];
  return used.map((field) => ({ path: [field], message }));
}

/** Whether the other machines would take the witness's image as their own update. */
export function isSameImage(witness: Recipe, site: Recipe): boolean {
  const sharesArchitecture = witness.architecture.some((one) => site.architecture.includes(one));
  return witness.name === site.name && witness.target === site.target && sharesArchitecture;
}
