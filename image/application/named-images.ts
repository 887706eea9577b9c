/** Finds the container images that objects name. Pure. */
import type { ParsedManifest } from '../../runtime/components/manifests/parse/parse-manifests.ts';
import { stringAt } from '../../runtime/kubernetes/api/objects/read-path.ts';
import { isDefinition } from './api-kinds.ts';

export interface NamedImage {
  readonly name: string;
  readonly place: () => string;
}

type Found = readonly [name: string, path: readonly string[]];

/** Istio's webhook replaces this name. */
const placeholder = 'auto';

export function namedImages(manifests: readonly ParsedManifest[]): readonly NamedImage[] {
  return (
    manifests
      .filter(({ object }) => !isDefinition(object))
      .flatMap(({ object, placeOf }) => {
        // The custom resources of many operators name their image in this field.
        const ofOperator = stringAt(object, 'spec', 'image');
        const own: readonly Found[] = /^[\w.:-]+\/\w\S*:\w/.test(ofOperator)
          ? [[ofOperator, ['spec', 'image']]]
          : [];
        return [...own, ...inContainers(object, [])].map(([name, path]) => ({
          name,
          place: () => placeOf(path),
        }));
      })
      // Policies have patterns in the place of names.
      .filter(({ name }) => name !== '' && name !== placeholder && !/[*?{$]/.test(name))
  );
}

function inContainers(value: unknown, path: readonly string[]): readonly Found[] {
  if (typeof value !== 'object' || value === null) return [];
  if (['containers', 'initContainers'].includes(path.at(-2) ?? ''))
    return [[stringAt(value, 'image'), [...path, 'image']]];
  return Object.entries(value).flatMap(([key, inner]) => inContainers(inner, [...path, key]));
}
