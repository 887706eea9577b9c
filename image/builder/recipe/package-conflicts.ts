/** Finds the fields of a recipe that a package cannot honour, because they belong to the host. Pure. */
import { isDeepStrictEqual } from 'node:util';
import type { Conflict } from '../../../runtime/config/conflicts.ts';
import { type Recipe, recipeFields } from './schema.ts';

const hostFields = [
  'packages',
  'enable',
  'files',
  'kernel',
  'console',
  'board',
  'hostname',
  'network',
  'time',
  'proxy',
  'certificates',
  'data',
  'formats',
  'guestAgents',
  'secureBoot',
] as const;

const message = 'the target linux leaves this to the machine’s own system: remove it';

export function packageConflicts(recipe: Recipe): Conflict[] {
  const paths = [
    ...hostFields
      .filter((field) => !isDeepStrictEqual(recipe[field], recipeFields.shape[field].parse(undefined)))
      .map((field) => [field]),
    ...(['esp', 'slot', 'disk'] as const).filter((size) => recipe.sizes[size]).map((size) => ['sizes', size]),
    ...(recipe.agent.admin?.consoles?.length ? [['agent', 'admin', 'consoles']] : []),
  ];
  return paths.map((path) => ({ path, message }));
}
