/** Merges the discovery documents of this server and of extension servers, sorted by group priority. Pure. */

import type { APIGroupDiscoveryList } from '../../api/schemas/generated/types/api-apidiscovery-v2.ts';
import type { APIGroup, APIGroupList } from '../../api/schemas/generated/types/meta-v1.ts';
import { customPriority, groupPriority, localPriority } from './local-priorities.ts';
import type { RemoteVersion } from './remote-discovery.ts';

/** Merges `/apis` in the aggregated format, which includes all resources. */
export function mergeAggregated(
  own: APIGroupDiscoveryList,
  remotes: readonly RemoteVersion[],
): APIGroupDiscoveryList {
  if (remotes.length === 0) return own;
  const named = own.items.map((item) => ({ name: item.metadata?.name ?? '', versions: item.versions ?? [] }));
  const merged = mergeGroups(named, remotes, ({ service, resources, freshness }) => ({
    version: service.version,
    resources,
    freshness,
  }));
  const items = merged.map(({ name, versions }) => {
    const known = own.items.find(({ metadata }) => metadata?.name === name);
    return { metadata: known?.metadata ?? { name, creationTimestamp: null }, versions };
  });
  return { ...own, items } as APIGroupDiscoveryList;
}

/** Merges `/apis` in the plain format, which lists only groups and versions. */
export function mergePlain(own: APIGroupList, remotes: readonly RemoteVersion[]): APIGroupList {
  if (remotes.length === 0) return own;
  const merged = mergeGroups(own.groups, remotes, ({ service: { group, version } }) => ({
    groupVersion: `${group}/${version}`,
    version,
  }));
  const groups = merged.map(({ name, versions }) => ({ name, versions, preferredVersion: versions[0] }));
  return { ...own, groups };
}

/**
 * Merges `/apis/GROUP`.
 * @param own null if this server does not serve the group
 */
export function mergeGroup(
  own: APIGroup | null,
  group: string,
  remotes: readonly RemoteVersion[],
): APIGroup | null {
  const ofGroup = remotes.filter(({ service }) => service.group === group);
  if (ofGroup.length === 0) return own;
  const list: APIGroupList = { kind: 'APIGroupList', apiVersion: 'v1', groups: own === null ? [] : [own] };
  const [merged] = mergePlain(list, ofGroup).groups;
  return merged === undefined ? own : { kind: 'APIGroup', apiVersion: 'v1', ...merged };
}

interface Versions<Version> {
  readonly name: string;
  readonly versions: readonly Version[];
}

/**
 * Merges the versions of each group. If both lists contain the same version, the entry in `remotes` is used.
 * Only versions of custom resources can be in both lists, because `openAggregation` leaves out remote
 * versions that are built in.
 */
function mergeGroups<Version extends { readonly version: string }>(
  own: readonly Versions<Version>[],
  remotes: readonly RemoteVersion[],
  describe: (remote: RemoteVersion) => object,
): readonly Versions<Version>[] {
  const names = new Set([...own.map(({ name }) => name), ...remotes.map(({ service }) => service.group)]);
  const merged = [...names].map((name) => {
    const ofGroup = remotes.filter(({ service }) => service.group === name);
    const others = ofGroup.map((remote) => ({
      version: describe(remote) as Version,
      priority: remote.service.versionPriority,
    }));
    const isRemote = (version: string): boolean => ofGroup.some(({ service }) => service.version === version);
    const mine = (own.find((one) => one.name === name)?.versions ?? [])
      .filter(({ version }) => !isRemote(version))
      .map((version) => ({
        version,
        priority: (localPriority(name, version.version) ?? customPriority).version,
      }));
    const isOwn = own.some((one) => one.name === name);
    const highest = Math.max(
      ...ofGroup.map(({ service }) => service.groupPriority),
      isOwn ? groupPriority(name) : 0,
    );
    const versions = [...mine, ...others]
      .sort((a, b) => b.priority - a.priority)
      .map(({ version }) => version);
    return { name, versions, highest };
  });
  // The sort is stable, so groups with the same priority keep this server's order.
  return merged.sort((a, b) => b.highest - a.highest);
}
