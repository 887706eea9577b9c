/**
 * Aggregated discovery: two documents list all resources. `/api` covers the core group, and `/apis` covers
 * all other groups. (k8s.io/api/apidiscovery/v2; v2beta1 differs only in its name) Pure.
 */
import { createHash } from 'node:crypto';
import type {
  APIGroupDiscoveryList,
  APIResourceDiscovery,
  APISubresourceDiscovery,
} from '../../api/schemas/generated/types/api-apidiscovery-v2.ts';
import type { GroupVersionKind } from '../../api/schemas/registry.ts';
import type { GroupVersion, Resource, Subresource } from '../resources/resource.ts';

/** @param groupVersions in order of priority; the versions of a group must be adjacent */
export function aggregatedDiscovery(
  groupVersions: readonly GroupVersion[],
  version: 'v2' | 'v2beta1',
): APIGroupDiscoveryList {
  const groups = [...new Set(groupVersions.map(({ group }) => group))];
  return {
    kind: 'APIGroupDiscoveryList',
    // Types are generated only for v2.
    apiVersion: `apidiscovery.k8s.io/${version as 'v2'}`,
    metadata: {},
    items: groups.map((group) => ({
      metadata: group === '' ? {} : { name: group },
      versions: groupVersions
        .filter((item) => item.group === group)
        .map((item) => ({
          version: item.version,
          resources: item.resources.map(describeResource),
          freshness: 'Current' as const,
        })),
    })),
  };
}

/** The value for the ETag header, with its quotes. It changes whenever the bytes change. */
export function etagOf(bytes: Uint8Array | string): string {
  return `"${createHash('sha512').update(bytes).digest('hex').toUpperCase()}"`;
}

function describeResource(resource: Resource): APIResourceDiscovery {
  return {
    resource: resource.resource,
    responseKind: ownKind(resource, resource.kind),
    scope: resource.namespaced ? 'Namespaced' : 'Cluster',
    singularResource: resource.singular,
    verbs: resource.verbs,
    ...(resource.shortNames.length === 0 ? {} : { shortNames: resource.shortNames }),
    ...(resource.categories.length === 0 ? {} : { categories: resource.categories }),
    ...(resource.subresources.length === 0
      ? {}
      : { subresources: resource.subresources.map((item) => describeSubresource(resource, item)) }),
  };
}

function describeSubresource(
  resource: Resource,
  { name, kind, verbs }: Subresource,
): APISubresourceDiscovery {
  const isOwn = kind === null || (kind.group === resource.group && kind.version === resource.version);
  return {
    subresource: name,
    responseKind: isOwn ? ownKind(resource, kind?.kind ?? resource.kind) : kind,
    verbs,
  };
}

/**
 * Describes a kind that is in the same group and version as its resource. For built-in resources, the fields
 * `group` and `version` are left empty, as in kube-apiserver.
 */
function ownKind({ group, version, isCustom }: Resource, kind: string): GroupVersionKind {
  return isCustom ? { group, version, kind } : { group: '', version: '', kind };
}
