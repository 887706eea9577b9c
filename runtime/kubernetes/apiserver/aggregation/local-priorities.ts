/**
 * Priorities of the groups that this server serves itself, for discovery and for their APIServices. The group
 * with the highest priority is listed first. (pkg/controlplane/apiserver/aggregator.go,
 * pkg/controlplane/apiserver/options) Pure.
 */

export interface ApiPriority {
  readonly group: number;
  readonly version: number;
}

const groups: Readonly<Record<string, number>> = {
  '': 18_000,
  apps: 17_800,
  'events.k8s.io': 17_750,
  'authentication.k8s.io': 17_700,
  'authorization.k8s.io': 17_600,
  autoscaling: 17_500,
  batch: 17_400,
  'certificates.k8s.io': 17_300,
  'networking.k8s.io': 17_200,
  policy: 17_100,
  'rbac.authorization.k8s.io': 17_000,
  'storage.k8s.io': 16_800,
  'apiextensions.k8s.io': 16_700,
  'admissionregistration.k8s.io': 16_700,
  'scheduling.k8s.io': 16_600,
  'coordination.k8s.io': 16_500,
  'node.k8s.io': 16_300,
  'discovery.k8s.io': 16_200,
  'flowcontrol.apiserver.k8s.io': 16_100,
  'internal.apiserver.k8s.io': 16_000,
  'resource.k8s.io': 15_900,
  'storagemigration.k8s.io': 15_800,
};

/** Priorities of the versions whose priority differs from `usualVersion`. */
const versions: Readonly<Record<string, number>> = {
  '/v1': 1,
  'autoscaling/v2': 30,
  'flowcontrol.apiserver.k8s.io/v1': 21,
};
const usualVersion = 15;

/**
 * Returns null if the group is not in the table. That is the case for apiregistration.k8s.io and for groups
 * of custom resources.
 */
export function localPriority(group: string, version: string): ApiPriority | null {
  const ofGroup = groups[group];
  return ofGroup === undefined
    ? null
    : { group: ofGroup, version: versions[`${group}/${version}`] ?? usualVersion };
}

/** The priority of groups of custom resources. (pkg/controlplane/controller/crdregistration) */
export const customPriority: ApiPriority = { group: 1_000, version: 100 };

/** The group of the APIServices themselves is listed before all others. */
const firstGroup = 'apiregistration.k8s.io';

/** The priority of any group that this server serves. */
export function groupPriority(group: string): number {
  if (group === firstGroup) return Number.MAX_SAFE_INTEGER;
  return groups[group] ?? customPriority.group;
}
