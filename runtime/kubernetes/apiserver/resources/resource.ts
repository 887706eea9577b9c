/**
 * Defines the type `Resource`, and helpers that the files in `groups/` use to list the built-in resources.
 * Those lists omit options that have their default value.
 */

import type { GroupVersionKind } from '../../api/schemas/registry.ts';

export const allVerbs = [
  'create',
  'delete',
  'deletecollection',
  'get',
  'list',
  'patch',
  'update',
  'watch',
] as const;
export type ResourceVerb = (typeof allVerbs)[number];

export interface Subresource {
  readonly name: string;
  /** The kind of the object that is sent and returned; null if it is the same as the resource's kind. */
  readonly kind: GroupVersionKind | null;
  readonly verbs: readonly ResourceVerb[];
}

/** The keys under which objects are stored, and the version in which they are stored. */
export interface ResourceStorage {
  /** Begins and ends with a slash: `/registry/pods/`. */
  readonly prefix: string;
  /** The kind that is stored. Objects of other versions are converted. */
  readonly kind: GroupVersionKind;
}

/** A resource in one version. */
export interface Resource extends GroupVersionKind {
  /** The plural name in paths. */
  readonly resource: string;
  readonly singular: string;
  readonly namespaced: boolean;
  readonly verbs: readonly ResourceVerb[];
  readonly shortNames: readonly string[];
  readonly categories: readonly string[];
  /** Sorted by name. */
  readonly subresources: readonly Subresource[];
  /** Null if objects are not stored, as for reviews. */
  readonly storage: ResourceStorage | null;
  /** Set if the resource comes from a CustomResourceDefinition. */
  readonly isCustom?: true;
}

export interface GroupVersion {
  readonly group: string;
  readonly version: string;
  /** Sorted by name. */
  readonly resources: readonly Resource[];
}

export interface ResourceOptions {
  readonly clusterScoped?: boolean;
  readonly verbs?: readonly ResourceVerb[];
  readonly shortNames?: readonly string[];
  readonly categories?: readonly string[];
  readonly subresources?: readonly Subresource[];
  /** The storage prefix after `/registry/`. Default: the name of the resource. */
  readonly storedAt?: string;
  /** Default: the group and version in which the resource is served. */
  readonly storedAs?: { readonly group: string; readonly version: string };
  /** Set if the server answers requests for the resource without storing an object. */
  readonly virtual?: true;
}

export type ResourceRecord = readonly [resource: string, kind: string, options?: ResourceOptions];

/** Creates a group-version from its list in `groups/`. */
export function groupVersion(
  group: string,
  version: string,
  records: readonly ResourceRecord[],
): GroupVersion {
  return { group, version, resources: records.map((record) => makeResource(group, version, record)) };
}

/**
 * A resource that takes only create requests and stores no objects, such as the reviews of `kubectl auth
 * can-i`.
 */
export function review(resource: string, kind: string, options: ResourceOptions = {}): ResourceRecord {
  return [resource, kind, { clusterScoped: true, ...options, verbs: ['create'], virtual: true }];
}

/** @param kind null if the subresource has the kind of its resource */
export function subresource(
  name: string,
  verbs: readonly ResourceVerb[],
  kind: GroupVersionKind | null = null,
): Subresource {
  return { name, verbs, kind };
}

export const status = subresource('status', ['get', 'patch', 'update']);
export const scale = subresource('scale', ['get', 'patch', 'update'], {
  group: 'autoscaling',
  version: 'v1',
  kind: 'Scale',
});

function makeResource(
  group: string,
  version: string,
  [resource, kind, options = {}]: ResourceRecord,
): Resource {
  return {
    group,
    version,
    resource,
    kind,
    singular: kind.toLowerCase(),
    namespaced: options.clusterScoped !== true,
    verbs: options.verbs ?? allVerbs,
    shortNames: options.shortNames ?? [],
    categories: options.categories ?? [],
    subresources: options.subresources ?? [],
    storage:
      options.virtual === true
        ? null
        : {
            prefix: `/registry/${options.storedAt ?? resource}/`,
            kind: { ...(options.storedAs ?? { group, version }), kind },
          },
  };
}
