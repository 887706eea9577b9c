/** Reads the parts of a definition of custom resources that the rest of the server needs. Pure. */
import type { ApiObject } from '../../api/objects/object-bytes.ts';
import type {
  CustomResourceDefinition,
  CustomResourceDefinitionCondition,
  CustomResourceDefinitionVersion,
} from '../../api/schemas/generated/types/apiextensions-v1.ts';
import type { GroupVersion, Resource, ResourceVerb, Subresource } from '../resources/resource.ts';
import { scale, status } from '../resources/resource.ts';

/** The object must be normalized (see `ServedKind.normalize`), because the cast checks nothing. */
export function asDefinition(object: ApiObject): CustomResourceDefinition {
  return object as unknown as CustomResourceDefinition;
}

export function conditionOf(
  { status }: CustomResourceDefinition,
  type: string,
): CustomResourceDefinitionCondition | undefined {
  return status?.conditions?.find((condition) => condition.type === type);
}

export function hasCondition(definition: CustomResourceDefinition, type: string): boolean {
  return conditionOf(definition, type)?.status === 'True';
}

export function isTerminating({ metadata }: CustomResourceDefinition): boolean {
  return (metadata?.deletionTimestamp ?? null) !== null;
}

/** `/registry/GROUP/PLURAL/` */
export function storagePrefixOf({ spec }: CustomResourceDefinition): string {
  return `/registry/${spec.group}/${spec.names.plural}/`;
}

export function storedVersionOf({ spec }: CustomResourceDefinition): string {
  // `versions` can be null, because Go encodes an empty list as null.
  return spec.versions?.find(({ storage }) => storage)?.name ?? '';
}

/** The verbs in the order in which kube-apiserver lists them. */
const verbs = ['delete', 'deletecollection', 'get', 'list', 'patch', 'create', 'update', 'watch'] as const;
/** While a definition is being deleted, its objects can be neither created nor changed. */
const lastVerbs: readonly ResourceVerb[] = ['delete', 'deletecollection', 'get', 'list', 'watch'];

/** One resource for each served version. Empty until the definition is established. */
export function resourcesOf(definition: CustomResourceDefinition): readonly Resource[] {
  if (!hasCondition(definition, 'Established')) return [];
  const { versions } = definition.spec;
  return versions.filter(({ served }) => served).map((version) => resourceOf(definition, version));
}

/** The resource of the version in which objects are stored, even if that version is not served. */
export function storedResourceOf(definition: CustomResourceDefinition): Resource | null {
  const version = definition.spec.versions?.find(({ storage }) => storage);
  return version === undefined ? null : resourceOf(definition, version);
}

function resourceOf(
  definition: CustomResourceDefinition,
  version: CustomResourceDefinitionVersion,
): Resource {
  const { spec, status: now } = definition;
  const names = now?.acceptedNames ?? spec.names;
  const { group } = spec;
  const { kind } = names;
  return {
    group,
    version: version.name,
    kind,
    isCustom: true,
    resource: names.plural,
    singular: names.singular ?? kind.toLowerCase(),
    namespaced: spec.scope === 'Namespaced',
    verbs: isTerminating(definition) ? lastVerbs : verbs,
    shortNames: names.shortNames ?? [],
    categories: names.categories ?? [],
    subresources: subresourcesOf(version),
    storage: {
      prefix: storagePrefixOf(definition),
      kind: { group, version: storedVersionOf(definition), kind },
    },
  };
}

function subresourcesOf({ subresources }: CustomResourceDefinitionVersion): readonly Subresource[] {
  const own = { ...(subresources ?? {}) };
  return [
    ...((own.status ?? null) === null ? [] : [status]),
    ...((own.scale ?? null) === null ? [] : [scale]),
  ];
}

/**
 * Groups are sorted by name, their versions by stability: v2, v1, v2beta1, v1alpha1, then all other names.
 */
export function groupVersionsOf(resources: readonly Resource[]): readonly GroupVersion[] {
  const names = new Map(resources.map(({ group, version }) => [`${group}/${version}`, { group, version }]));
  return [...names.values()]
    .sort((a, b) =>
      a.group === b.group ? compareVersions(a.version, b.version) : a.group < b.group ? -1 : 1,
    )
    .map(({ group, version }) => ({
      group,
      version,
      resources: resources
        .filter((resource) => resource.group === group && resource.version === version)
        .sort((a, b) => (a.resource < b.resource ? -1 : 1)),
    }));
}

/** Negative if `a` is preferred. (k8s.io/apimachinery/pkg/version/helpers.go) */
export function compareVersions(a: string, b: string): number {
  const [left, right] = [rankOf(a), rankOf(b)];
  if (left === null || right === null) {
    if (left !== null || right !== null) return left === null ? 1 : -1;
    return a < b ? -1 : a > b ? 1 : 0;
  }
  const index = left.findIndex((value, at) => value !== right[at]);
  return index < 0 ? 0 : (right[index] as number) - (left[index] as number);
}

const stability = { alpha: 0, beta: 1, '': 2 } as const;

function rankOf(version: string): readonly number[] | null {
  const match = /^v([1-9]\d{0,9})(?:(alpha|beta)([1-9]\d{0,9}))?$/.exec(version);
  if (match === null) return null;
  const [, major, level = '', minor = 0] = match;
  return [stability[level as keyof typeof stability], Number(major), Number(minor)];
}
