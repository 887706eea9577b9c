/** Finds the topology spread constraints of a pod, and the pods that each of them counts. Pure. */

import type { PluginArguments } from '../../../config/scheduler-schema.ts';
import type { TopologySpreadConstraint } from '../../api/schemas/generated/types/api-core-v1.ts';
import type { PodFacts } from '../cluster/pod-facts.ts';
import type { PodGroup, Snapshot } from '../cluster/snapshot.ts';
import { labelAt, labelMatch } from './label-rules.ts';

export interface Spread {
  readonly constraint: TopologySpreadConstraint;
  /** The number of pods on the node with this name. */
  readonly countOn: (nodeName: string) => number;
  /** Whether the constraint would count the new pod, too. */
  readonly includesPod: boolean;
}

/** A profile's default constraints apply to the pods of these owners, and to the pods of Services. */
const replicatingKinds = ['ReplicaSet', 'ReplicationController', 'StatefulSet'];

/**
 * Returns the pod's constraints of one kind. A pod without constraints gets the default constraints of its
 * profile.
 */
export function spreadsOf(
  pod: PodFacts,
  cluster: Snapshot,
  kind: 'DoNotSchedule' | 'ScheduleAnyway',
  { defaultConstraints = [] }: PluginArguments,
): readonly Spread[] {
  const own = pod.spec.topologySpreadConstraints ?? [];
  const given: readonly TopologySpreadConstraint[] = own.length > 0 ? own : defaultConstraints;
  const constraints = given.filter(({ whenUnsatisfiable }) => whenUnsatisfiable === kind);
  if (own.length > 0 || constraints.length === 0)
    return constraints.map((one) => ownSpread(one, pod, cluster));
  const groups = relatives(replicatingKinds.includes(pod.ownerKind) ? pod : { ...pod, owner: '' }, cluster);
  if (groups === null) return [];
  const countOn = countOfGroups(groups);
  return constraints.map((constraint) => ({ constraint, countOn, includesPod: true }));
}

function ownSpread(
  constraint: TopologySpreadConstraint,
  { namespace, labels }: PodFacts,
  cluster: Snapshot,
): Spread {
  const matches = labelMatch(constraint.labelSelector);
  const same = (constraint.matchLabelKeys ?? []).filter((key) => labelAt(labels, key) !== undefined);
  const isCounted = (others: PodFacts['labels']): boolean =>
    matches(others) && same.every((key) => labelAt(others, key) === labels[key]);
  const groups = [...cluster.groupsIn(namespace)].filter((group) => isCounted(group.labels));
  return { constraint, countOn: countOfGroups(groups), includesPod: isCounted(labels) };
}

/**
 * Returns the pods of the same owner. If the pod has no owner, returns the pods that are selected by all of
 * the pod's Services. Null if the pod has no Service either.
 */
export function relatives(
  { namespace, owner, labels }: PodFacts,
  cluster: Snapshot,
): readonly PodGroup[] | null {
  if (owner !== '') return [...cluster.groupsIn(namespace)].filter((group) => group.owner === owner);
  const selectors = cluster
    .servicesIn(namespace)
    .filter(({ spec }) => Object.keys(spec?.selector ?? {}).length > 0)
    .map(({ spec }) => labelMatch({ matchLabels: spec?.selector ?? {} }))
    .filter((selects) => selects(labels));
  if (selectors.length === 0) return null;
  return [...cluster.groupsIn(namespace)].filter((group) =>
    selectors.every((selects) => selects(group.labels)),
  );
}

/** Returns the number of pods of these groups on a node. Pods that are being deleted do not count. */
export function countOfGroups(groups: readonly PodGroup[]): (nodeName: string) => number {
  const [only] = groups;
  if (groups.length === 1 && only?.isTerminating === false) return (name) => only.countByNode.get(name) ?? 0;
  const sums = new Map<string, number>();
  for (const { isTerminating, countByNode } of groups)
    if (!isTerminating)
      for (const [name, count] of countByNode) sums.set(name, (sums.get(name) ?? 0) + count);
  return (name) => sums.get(name) ?? 0;
}
