/** Decides which services share a pod, and whether that pod runs once or all the time. Pure. */

import { objectName } from '../../../../../runtime/kubernetes/api/compose-names.ts';
import type { ComposeService, KeyPath } from '../load/model.ts';
import type { Conversion } from './conversion.ts';
import { type ServiceExtension, serviceExtension } from './extensions.ts';

export interface Member {
  /** The service's name in the Compose file. */
  readonly key: string;
  readonly at: KeyPath;
  readonly service: ComposeService;
  readonly extension: ServiceExtension;
}

export interface PodGroup {
  /** The name of the workload and of its Service. */
  readonly name: string;
  /** The service whose network the others use. */
  readonly leader: Member;
  /** The leader comes first. */
  readonly members: readonly Member[];
  readonly runsOnce: boolean;
  /** Whether it runs once or by a schedule. */
  readonly isJob: boolean;
  readonly hasHostNetwork: boolean;
  /** Whether it has no network that leads to the outside. */
  readonly isInternal: boolean;
}

/** Returns the group of each service, by the service's name. */
export function groupServices(conversion: Conversion): ReadonlyMap<string, PodGroup> {
  const { services } = conversion.project;
  const members = Object.keys(services)
    .sort()
    .map((key) => ({
      key,
      at: ['services', key],
      service: services[key]!,
      extension: serviceExtension(conversion, key),
    }));
  const awaited = new Set(members.flatMap(({ service }) => dependenciesOf(service, completed)));
  const runsOnce = ({ key, extension }: Member): boolean => extension.once ?? awaited.has(key);
  // The loader has refused cycles.
  const leaderOf = (key: string): string => {
    const [, other] = /^service:(.+)$/.exec(services[key]?.network_mode ?? '') ?? [];
    return other === undefined ? key : leaderOf(other);
  };
  const groups = new Map<string, PodGroup>();
  for (const [key, together] of Map.groupBy(members, (one) => leaderOf(one.key))) {
    const leader = together.find((one) => one.key === key) ?? together[0]!;
    const group = {
      name: objectName(key),
      leader,
      members: [leader, ...together.filter((one) => one !== leader)],
      runsOnce: runsOnce(leader),
      isJob: runsOnce(leader) || leader.extension.schedule !== undefined,
      hasHostNetwork: leader.service.network_mode === 'host',
      isInternal:
        leader.service.network_mode !== 'host' &&
        networksOf(leader.service).every((name) => conversion.project.networks[name]?.internal),
    };
    for (const member of together) {
      groups.set(member.key, group);
      checkMember(conversion, member, group, runsOnce(member));
    }
  }
  return groups;
}

export function networksOf({
  network_mode: mode,
  networks = { default: null },
}: ComposeService): readonly string[] {
  if (mode === undefined) return Object.keys(networks);
  return mode === 'none' ? [] : ['default'];
}

export const completed = 'service_completed_successfully';
export const healthy = 'service_healthy';

export function dependenciesOf(service: ComposeService, wanted?: string): readonly string[] {
  return Object.entries(service.depends_on ?? {}).flatMap(([name, { condition }]) =>
    condition === (wanted ?? condition) ? name : [],
  );
}

/** Returns the sorted names of the lasting workloads on which this one depends, directly or not. */
export function servicesNeededBy(group: PodGroup, groups: ReadonlyMap<string, PodGroup>): string[] {
  const reached = new Set([group]);
  for (const { members } of reached)
    for (const key of members.flatMap(({ service }) => dependenciesOf(service)))
      reached.add(groups.get(key) ?? group);
  return [...reached].flatMap((one) => (one.isJob || one === group ? [] : one.name)).sort();
}

function checkMember(conversion: Conversion, member: Member, group: PodGroup, runsOnce: boolean): void {
  const { at, service, extension } = member;
  const { network_mode: mode = 'bridge' } = service;
  if (runsOnce && extension.schedule !== undefined)
    conversion.refuse(
      [...at, 'x-trivet', 'schedule'],
      'the service also runs once for each version. Write a second service for the schedule.',
    );
  if (!/^(bridge|default|host|none|service:.+)$/.test(mode))
    conversion.refuse([...at, 'network_mode'], 'use host, none, bridge or service:NAME.');
  if (group.members.length > 1 && (runsOnce || extension.schedule !== undefined))
    conversion.refuse(
      [...at, 'network_mode'],
      'a service that runs once or by a schedule cannot share a network. Let it reach the other service by its name.',
    );
  for (const [name, { condition, required, restart: follows }] of Object.entries(service.depends_on ?? {})) {
    const place = [...at, 'depends_on', name];
    // Links and shared networks imply this key.
    if (follows && conversion.loaded.placeOf(place).includes('depends_on'))
      conversion.warn(
        [...place, 'restart'],
        'has no effect. The other service keeps its address when it restarts.',
      );
    if (!required && condition === completed && Object.hasOwn(conversion.project.services, name))
      conversion.warn(
        [...place, 'required'],
        `has no effect: a release fails if ${name} fails. Let its command end with 0.`,
      );
  }
}

/**
 * Returns the members for whose health another member waits, and those that they need, in the order of their
 * start. They become sidecars, because a pod orders only its init containers.
 */
export function sidecarsOf({ members }: PodGroup): readonly Member[] {
  const ordered = new Set<Member>();
  const add = (key: string): void => {
    const member = members.find((one) => one.key === key);
    if (member === undefined || ordered.has(member)) return;
    // The loader has refused cycles.
    dependenciesOf(member.service).forEach(add);
    ordered.add(member);
  };
  members.flatMap(({ service }) => dependenciesOf(service, healthy)).forEach(add);
  return [...ordered];
}

export function hasHealthcheck({ service: { healthcheck } }: Member): boolean {
  return !healthcheck?.disable && /^CMD/.test(healthcheck?.test?.[0] ?? '');
}

export function replicasOf({ deploy, scale }: ComposeService): number {
  return deploy?.replicas ?? scale ?? 1;
}

/** Whether the service can have several containers at once. */
export function isReplicated(service: ComposeService): boolean {
  return replicasOf(service) > 1 || service.deploy?.mode === 'global';
}
