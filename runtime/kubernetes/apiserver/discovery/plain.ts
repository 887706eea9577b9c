/**
 * Discovery for clients that do not support the aggregated form. Separate documents list the groups, the
 * versions of one group, and the resources of one group-version. (k8s.io/apimachinery/pkg/apis/meta/v1) Pure.
 */
import { createHash } from 'node:crypto';
import { apiVersionOf } from '../../api/api-version.ts';
import type {
  APIGroup,
  APIGroupList,
  APIResource,
  APIResourceList,
  APIVersions,
} from '../../api/schemas/generated/types/meta-v1.ts';
import type { GroupVersionKind } from '../../api/schemas/registry.ts';
import type { GroupVersion, Resource, Subresource } from '../resources/resource.ts';

/**
 * The document at `/api`.
 * @param serverAddress host and port at which clients reach this server
 */
export function apiVersions(groupVersions: readonly GroupVersion[], serverAddress: string): APIVersions {
  return {
    kind: 'APIVersions',
    versions: groupVersions.filter(({ group }) => group === '').map(({ version }) => version),
    serverAddressByClientCIDRs: [{ clientCIDR: '0.0.0.0/0', serverAddress }],
  };
}

/** The document at `/apis`. */
export function apiGroupList(groupVersions: readonly GroupVersion[]): APIGroupList {
  const groups = new Set(groupVersions.map(({ group }) => group));
  groups.delete('');
  return {
    kind: 'APIGroupList',
    apiVersion: 'v1',
    groups: [...groups].flatMap((group) => versionsOf(groupVersions, group) ?? []),
  };
}

/** The document at `/apis/GROUP`; null for the core group, and if there is no such group. */
export function apiGroup(groupVersions: readonly GroupVersion[], group: string): APIGroup | null {
  const found = group === '' ? null : versionsOf(groupVersions, group);
  return found === null ? null : { kind: 'APIGroup', apiVersion: 'v1', ...found };
}

/**
 * The document at `/api/v1` or `/apis/GROUP/VERSION`. As in kube-apiserver, the one at `/api/v1` has no
 * `apiVersion`.
 */
export function apiResourceList(groupVersion: GroupVersion): APIResourceList {
  return {
    kind: 'APIResourceList',
    ...(groupVersion.group === '' ? {} : { apiVersion: 'v1' as const }),
    groupVersion: apiVersionOf(groupVersion),
    resources: groupVersion.resources.flatMap((resource) => [
      describeResource(resource),
      ...resource.subresources.map((item) => describeSubresource(resource, item)),
    ]),
  };
}

/**
 * A hash of the version in which objects are stored, so that clients notice when this version changes.
 * (k8s.io/apiserver/pkg/endpoints/discovery)
 */
export function storageVersionHash({ group, version, kind }: GroupVersionKind): string {
  const digest = createHash('sha256').update(`${group}/${version}/${kind}`).digest();
  return digest.subarray(0, 8).toString('base64');
}

function versionsOf(groupVersions: readonly GroupVersion[], group: string): APIGroup | null {
  const versions = groupVersions
    .filter((item) => item.group === group)
    .map((item) => ({ groupVersion: apiVersionOf(item), version: item.version }));
  const [preferredVersion] = versions;
  return preferredVersion === undefined ? null : { name: group, versions, preferredVersion };
}

function describeResource(resource: Resource): APIResource {
  const { shortNames, categories, storage } = resource;
  return {
    name: resource.resource,
    singularName: resource.singular,
    namespaced: resource.namespaced,
    kind: resource.kind,
    verbs: resource.verbs,
    ...(shortNames.length === 0 ? {} : { shortNames }),
    ...(categories.length === 0 ? {} : { categories }),
    ...(storage === null ? {} : { storageVersionHash: storageVersionHash(storage.kind) }),
  };
}

function describeSubresource(resource: Resource, { name, kind, verbs }: Subresource): APIResource {
  const isForeign = kind !== null && (kind.group !== resource.group || kind.version !== resource.version);
  return {
    name: `${resource.resource}/${name}`,
    singularName: '',
    namespaced: resource.namespaced,
    ...(isForeign ? { group: kind.group, version: kind.version } : {}),
    kind: kind?.kind ?? resource.kind,
    verbs,
  };
}
