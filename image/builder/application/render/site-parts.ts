/** Marks what the cluster leaves to the site at an upgrade, as Helm would or as the recipe says. Pure. */

import { readDeclarations } from '../../../../runtime/components/manifests/apply/generated/declarations.ts';
import { annotationOf, eventsOf } from '../../../../runtime/components/manifests/objects/annotations.ts';
import { formatKey } from '../../../../runtime/components/manifests/objects/object-key.ts';
import { disownedLabel } from '../../../../runtime/components/manifests/plan/choose-objects.ts';
import { isJob, repeatAnnotation } from '../../../../runtime/components/manifests/plan/job-runs.ts';
import { keepAnnotation, keptFieldsOf } from '../../../../runtime/components/manifests/plan/kept-fields.ts';
import type { ParsedManifest } from '../../../../runtime/components/manifests/read/parse/parse-manifests.ts';
import { isSet } from '../../../../runtime/kubernetes/api/objects/read-path.ts';
import { BuildError } from '../../../base/build-error.ts';
import type { RecipeChart } from '../../recipe/charts-schema.ts';
import { annotate, idOf, titleOf } from './chart-objects.ts';
import type { ChartInputs } from './generated/settle-chart.ts';
import type { Rendering } from './generated/varying-fields.ts';
import type { Upgrade } from './render-upgrade.ts';

export function withKeptFields(
  all: Rendering,
  { keep = [], namespace }: RecipeChart,
  found: Upgrade['kept'],
): Rendering {
  const asked = keep.map((entry) => entry.split(/ +/));
  const missing = asked.find(([title]) => !all.some(({ object }) => titleOf(object) === title));
  if (missing)
    throw new BuildError('recipe', `keep: the chart has no ${missing[0]}: correct the name, or take it out.`);
  return all.map((one) => {
    const generated = readDeclarations([one.object]).all.map(({ path }) => path.join('.'));
    const fields = [
      ...(found.get(idOf(one.object, namespace)) ?? []).filter((field) => !generated.includes(field)),
      ...asked.filter(([title]) => title === titleOf(one.object)).map(([, field = '*']) => field),
    ];
    if (fields.length === 0) return one;
    return annotate(one, keepAnnotation, [...new Set([...keptFieldsOf(one.object), ...fields])].join(','));
  });
}

/**
 * Helm repeats an unchanged Job only if it has deleted itself, or if its name has `.Release.Revision`, which
 * is always 1 in a build.
 */
export function withHelmsRepeats(one: ParsedManifest, chart: RecipeChart): ParsedManifest {
  const { object } = one;
  const isOrdinary =
    isJob({ ...object }) && eventsOf(object).length === 0 && !annotationOf(object, repeatAnnotation);
  const repeats =
    isSet(object, 'spec', 'ttlSecondsAfterFinished') ||
    /(?<![\d.])0*1(-|$)/.test(object.metadata.name.replace(chart.name, ''));
  return isOrdinary && !repeats ? annotate(one, repeatAnnotation, 'if-spec-changes') : one;
}

/** An omitted Secret or ConfigMap is one that the site provides, so an earlier version's is not deleted. */
export function releaseOmitted(
  all: Rendering,
  { chart, secrets }: ChartInputs,
  warn: (text: string) => void,
): Rendering {
  const omitted = all.filter(
    ({ object }) => chart.omit.includes(titleOf(object)) && ['Secret', 'ConfigMap'].includes(object.kind),
  );
  const keys = omitted.map(({ object: { kind, metadata } }) =>
    formatKey({ group: '', kind, namespace: metadata.namespace || chart.namespace, name: metadata.name }),
  );
  const declared = secrets.find(({ namespace, name }) => keys.includes(`Secret ${namespace}/${name}`));
  if (declared)
    throw new BuildError(
      'recipe',
      `omit: Secret/${declared.name} is also under "secrets", so sites would lose its other keys: take it out of "omit".`,
    );
  if (keys.length === 0) return [];
  warn(
    `sites keep these omitted objects, but a new site must create them if pods need them: ${keys.join(', ')}`,
  );
  const metadata = {
    name: `trivet-omitted.${chart.namespace}.${chart.name}`,
    namespace: 'kube-system',
    labels: { [disownedLabel]: 'true' },
  };
  const object = { apiVersion: 'v1', kind: 'ConfigMap', metadata, data: { objects: keys.join('\n') } };
  return [{ object, placeOf: omitted[0]!.placeOf }];
}
