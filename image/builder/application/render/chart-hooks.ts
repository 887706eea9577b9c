/**
 * Prepares the hooks of a chart for the cluster, which runs them (runtime/components/manifests/plan). Pure.
 */

import {
  eventsOf,
  helmReleaseAnnotation,
} from '../../../../runtime/components/manifests/objects/annotations.ts';
import { hasForms } from '../../../../runtime/components/manifests/objects/forms.ts';
import type { ParsedManifest } from '../../../../runtime/components/manifests/read/parse/parse-manifests.ts';
import { BuildError } from '../../../base/build-error.ts';
import type { RecipeChart } from '../../recipe/charts-schema.ts';
import { annotate, idOf, isLeftOutHook, titleOf } from './chart-objects.ts';

type Manifests = readonly ParsedManifest[];

const isHook = ({ object }: ParsedManifest): boolean => eventsOf(object).length > 0;

export function warnOfLeftOutHooks(
  all: Manifests,
  { omit }: RecipeChart,
  warn: (text: string) => void,
): void {
  const names = all
    .filter(({ object }) => isLeftOutHook(object) && !omit.includes(titleOf(object)))
    .map(({ object }) => `${titleOf(object)} (${eventsOf(object).join(', ')})`);
  if (names.length > 0) warn(`these hooks never run, and are left out: ${names.join(', ')}`);
}

/**
 * Marks the objects that the cluster applies in Helm's order. Namespaces and the folder crds/ wait for no
 * hook. @throws BuildError if a hook shares its name with another object, because a list has each object only
 * once
 */
export function asRelease(
  all: Manifests,
  chart: RecipeChart,
  isInCrds: (one: ParsedManifest) => boolean,
): Manifests {
  if (chart.hooks === 'apply' || !all.some((one) => isHook(one) || hasForms(one.object))) return all;
  const byName = Map.groupBy(all, ({ object }) => idOf(object, chart.namespace));
  const repeated = [...byName.values()].filter((same) => same.length > 1 && same.some(isHook));
  if (repeated.length > 0)
    throw new BuildError(
      'recipe',
      `these hooks cannot run in Helm’s order, because the chart has several forms of each: ${repeated.map(([one]) => titleOf(one!.object)).join(', ')}. Switch them off in the values, or name them in "omit" and put one form under "manifests", or set "hooks" to skip or apply.`,
    );
  return all.map((one) =>
    one.object.kind === 'Namespace' || isInCrds(one)
      ? one
      : annotate(one, helmReleaseAnnotation, `${chart.namespace}/${chart.name}`),
  );
}
