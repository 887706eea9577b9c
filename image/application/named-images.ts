/** Finds the container images that objects name. Pure. */
import type { ParsedManifest } from '../../runtime/components/manifests/parse/parse-manifests.ts';
import { listAt, stringAt, stringsAt } from '../../runtime/kubernetes/api/objects/read-path.ts';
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
        const inContainers = containersIn(object, []).map(
          ([container, path]): Found => [stringAt(container, 'image'), [...path, 'image']],
        );
        return [...own, ...inContainers].map(([name, path]) => ({
          name,
          place: () => placeOf(path),
        }));
      })
      // Policies have patterns in the place of names.
      .filter(({ name }) => name !== '' && name !== placeholder && !/[*?{$]/.test(name))
  );
}

/**
 * Returns the arguments and variables that look like images. Operators get the images of their pods in this
 * way.
 */
export function mentionedImages(manifests: readonly ParsedManifest[]): readonly string[] {
  return manifests
    .filter(({ object }) => !isDefinition(object))
    .flatMap(({ object }) => containersIn(object, []))
    .flatMap(([container]) => [
      ...stringsAt(container, 'command'),
      ...stringsAt(container, 'args'),
      ...listAt(container, 'env').map((variable) => stringAt(variable, 'value')),
    ])
    .flatMap((text) => /^(?:-[\w.-]+=)?([\w-]+[.:][\w.:-]+\/[\w./-]+[:@][\w.:@-]+)$/.exec(text)?.[1] ?? []);
}

function containersIn(
  value: unknown,
  path: readonly string[],
): readonly (readonly [container: object, path: readonly string[]])[] {
  if (typeof value !== 'object' || value === null) return [];
  if (['containers', 'initContainers'].includes(path.at(-2) ?? '')) return [[value, path]];
  return Object.entries(value).flatMap(([key, inner]) => containersIn(inner, [...path, key]));
}
