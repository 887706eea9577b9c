/**
 * Prepares the hooks of a chart for the cluster, which runs them (runtime/components/manifests/hooks). Pure.
 */
import { isDeepStrictEqual } from 'node:util';
import {
  eventsOf,
  hookAnnotation,
  releaseAnnotation,
} from '../../../runtime/components/manifests/hooks/annotations.ts';
import type { ParsedManifest } from '../../../runtime/components/manifests/parse/parse-manifests.ts';
import { objectAt } from '../../../runtime/kubernetes/api/objects/read-path.ts';
import { BuildError } from '../../build-error.ts';
import type { RecipeChart } from '../../recipe/charts-schema.ts';
import { isLeftOutHook, titleOf } from './chart-objects.ts';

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
 * One image installs new sites and upgrades old ones, but templates can ask for `.Release.IsUpgrade`. So the
 * upgrade hooks come from a rendering of their own.
 */
export function withUpgradeHooks(ofInstall: Manifests, ofUpgrade: Manifests): Manifests {
  const isIn = (list: Manifests, one: ParsedManifest): boolean =>
    list.some(({ object }) => isDeepStrictEqual(object, one.object));
  const onlyFor = (action: string, one: ParsedManifest): Manifests => {
    const events = eventsOf(one.object).filter((event) => event.endsWith(action));
    return events.length === 0 ? [] : [annotate(one, hookAnnotation, events.join(','))];
  };
  return [
    ...ofInstall.flatMap((one) =>
      !isHook(one) || isLeftOutHook(one.object) || isIn(ofUpgrade, one) ? [one] : onlyFor('install', one),
    ),
    ...ofUpgrade
      .filter((one) => isHook(one) && !isIn(ofInstall, one))
      .flatMap((one) => onlyFor('upgrade', one)),
  ];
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
  if (chart.hooks !== 'run' || !all.some(isHook)) return all;
  const byName = Map.groupBy(
    all,
    ({ object }) => `${object.apiVersion} ${object.metadata.namespace || chart.namespace} ${titleOf(object)}`,
  );
  const repeated = [...byName.values()].filter((same) => same.length > 1 && same.some(isHook));
  if (repeated.length > 0)
    throw new BuildError(
      'recipe',
      `these hooks cannot run in Helm’s order, because the chart has several forms of each: ${repeated.map(([one]) => titleOf(one!.object)).join(', ')}. Switch them off in the values, or name them in "omit" and put one form under "manifests", or set "hooks" to skip or apply.`,
    );
  return all.map((one) =>
    one.object.kind === 'Namespace' || isInCrds(one)
      ? one
      : annotate(one, releaseAnnotation, `${chart.namespace}/${chart.name}`),
  );
}

function annotate({ object, placeOf }: ParsedManifest, name: string, value: string): ParsedManifest {
  const metadata = {
    ...object.metadata,
    annotations: { ...objectAt(object, 'metadata', 'annotations'), [name]: value },
  };
  return { object: { ...object, metadata }, placeOf };
}
