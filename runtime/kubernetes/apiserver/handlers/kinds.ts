/**
 * Finds resources by their names in a path. The `ServedKind` of a resource is created when it is first
 * needed.
 */
import type { Store } from '../../../datastore/store.ts';
import type { ApiObject } from '../../api/objects/object-bytes.ts';
import type { OpenApiDocument } from '../../api/schemas/openapi.ts';
import type { GroupVersionKind, Registry } from '../../api/schemas/registry.ts';
import { findResource } from '../resources/built-in.ts';
import type { GroupVersion, Resource } from '../resources/resource.ts';
import { type ServedKind, type Strategy, serveKind } from './served-kind.ts';

export interface ResourceName {
  readonly group: string;
  readonly version: string;
  readonly resource: string;
}

export interface Kinds {
  readonly groupVersions: readonly GroupVersion[];
  /** Null if there is no such resource. */
  readonly resource: (name: ResourceName) => Resource | null;
  /** Returns the `ServedKind` of a resource whose objects are stored. */
  readonly served: (resource: Resource) => ServedKind;
  /** The OpenAPI documents of resources that are not built in. */
  readonly openApi: () => readonly OpenApiDocument[];
}

export interface KindsOptions {
  readonly registry: Registry;
  readonly store: Store;
  readonly groupVersions: readonly GroupVersion[];
  readonly strategyOf: (resource: Resource) => Strategy;
  /** Converts an object to another version. */
  readonly convert: (object: ApiObject, to: GroupVersionKind) => ApiObject;
}

export function openKinds(options: KindsOptions): Kinds {
  const { registry, store, groupVersions, strategyOf, convert } = options;
  const made = new Map<Resource, ServedKind>();
  return {
    groupVersions,
    resource: (name) => findResource(groupVersions, name),
    served: (resource) => {
      const known = made.get(resource);
      if (known !== undefined) return known;
      const kind = serveKind({ registry, resource, store, convert, strategy: strategyOf(resource) });
      made.set(resource, kind);
      return kind;
    },
    openApi: () => [],
  };
}
