/** Finds the images that objects name, and the objects that leave the choice to an operator. Pure. */
import { mentionedImages } from '../../../runtime/components/manifests/objects/mentioned-images.ts';
import type { ParsedManifest } from '../../../runtime/components/manifests/read/parse/parse-manifests.ts';
import { isSet, listAt, objectAt, stringAt } from '../../../runtime/kubernetes/api/objects/read-path.ts';
import { isDefinition } from './api-kinds.ts';
import { canRunOn } from './pod-platform.ts';

export interface NamedImage {
  readonly name: string;
  readonly place: () => string;
  /**
   * With `pullImages`, a `required` image is pulled. A `wanted` one is listed if its pull fails, because
   * no pod may need it. A `possible` one is only listed.
   */
  readonly need: 'required' | 'wanted' | 'possible';
}

type Path = readonly string[];
type Field = readonly [path: Path, need: NamedImage['need']];

/** Istio's webhook replaces this name. */
const placeholder = 'auto';
/** The custom objects of many operators name their image in one of these fields of `spec`. */
const operatorFields = ['image', 'imageName'];
const containerFields = ['initContainers', 'containers'];

/** @param architectures as in the label of nodes. Pods that need another platform are left out. */
export function namedImages(
  manifests: readonly ParsedManifest[],
  architectures: readonly string[],
): readonly NamedImage[] {
  return manifests
    .filter(({ object }) => !isDefinition(object))
    .flatMap(({ object, placeOf }) => {
      const pods = podSpecsIn(object, []);
      const foreign = pods.filter((path) => !canRunOn(objectAt(object, ...path), architectures));
      const named = [...fieldsOfOperator(object), ...pods.flatMap((path) => fieldsOfPod(object, path))]
        .map(([path, need]) => ({ name: stringAt(object, ...path), path, need }))
        // Policies have patterns in the place of names.
        .filter(({ name }) => name !== '' && name !== placeholder && !/[*?{$]/.test(name));
      const mentioned = mentionedImages(object)
        .filter(({ name }) => !named.some((one) => one.name === name))
        .map((one) => ({ ...one, need: 'possible' as const }));
      return [...named, ...mentioned]
        .filter(({ path }) => !foreign.some((pod) => pod.every((step, index) => path[index] === step)))
        .map(({ name, path, need }) => ({ name, need, place: () => placeOf(path) }));
    });
}

/** Returns the containers of all pods and pod templates in an object. */
export function containersIn(object: object): readonly unknown[] {
  return podSpecsIn(object, []).flatMap((path) =>
    containerFields.flatMap((field) => listAt(object, ...path, field)),
  );
}

function podSpecsIn(value: unknown, path: Path): readonly Path[] {
  if (typeof value !== 'object' || value === null) return [];
  const inner = Object.entries(value).flatMap(([key, one]) => podSpecsIn(one, [...path, key]));
  return containerFields.some((field) => isSet(value, field)) ? [path, ...inner] : inner;
}

function fieldsOfOperator(object: object): readonly Field[] {
  return operatorFields
    .filter((field) => /^[\w.:-]+\/\w\S*:\w/.test(stringAt(object, 'spec', field)))
    .map((field) => [['spec', field], field === 'image' ? 'required' : 'wanted']);
}

function fieldsOfPod(object: object, path: Path): readonly Field[] {
  return Object.entries(objectAt(object, ...path)).flatMap(([field, items]) =>
    Object.keys(items ?? {}).flatMap((key): readonly Field[] => {
      if (containerFields.includes(field)) return [[[...path, field, key, 'image'], 'required']];
      return field === 'volumes' ? [[[...path, field, key, 'image', 'reference'], 'wanted']] : [];
    }),
  );
}

/** Returns a sentence for each custom object that could name its image, but names none. */
export function findUnnamedImages(manifests: readonly ParsedManifest[]): readonly string[] {
  const fields = new Map<string, string | undefined>();
  for (const { object } of manifests.filter((one) => isDefinition(one.object)))
    for (const version of listAt(object, 'spec', 'versions')) {
      const spec = objectAt(version, 'schema', 'openAPIV3Schema', 'properties', 'spec', 'properties');
      const apiVersion = `${stringAt(object, 'spec', 'group')}/${stringAt(version, 'name')}`;
      fields.set(
        `${apiVersion} ${stringAt(object, 'spec', 'names', 'kind')}`,
        operatorFields.find((field) => isSet(spec, field)),
      );
    }
  return manifests.flatMap(({ object, placeOf }) => {
    const field = fields.get(`${object.apiVersion} ${object.kind}`);
    // An object can also refer to its image, as with `imageCatalogRef`.
    const isNamed = Object.keys(objectAt(object, 'spec')).some((key) => /^image(?!Pull)/.test(key));
    if (field === undefined || isNamed) return [];
    return `${placeOf(['spec'])}: ${object.kind} ${object.metadata.name} names no image, so its operator chooses one, which an offline site may lack: set spec.${field}`;
  });
}
