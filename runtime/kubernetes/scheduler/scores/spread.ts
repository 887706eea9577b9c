/**
 * Spreads pods over nodes and zones. `preferredSpread` follows the pod's topology spread constraints with
 * `ScheduleAnyway`. If the pod has no constraints at all, `ownerSpread` keeps the pod away from the other
 * pods of its owner or its Services. (pkg/scheduler/framework/plugins/podtopologyspread) Pure.
 */
import type { PluginArguments } from '../../../config/scheduler-schema.ts';
import type { NodeView, Snapshot } from '../cluster/snapshot.ts';
import { labelAt } from '../rules/label-rules.ts';
import { countOfGroups, relatives, spreadsOf } from '../rules/spread-constraints.ts';
import { fewestIsBest, type Score } from './score.ts';

const zoneKey = 'topology.kubernetes.io/zone';

export function preferredSpread(args: PluginArguments): Score {
  return (pod, nodes, cluster) => {
    const ratings = spreadsOf(pod, cluster, 'ScheduleAnyway', args).map(({ constraint, countOn }) =>
      fewestIsBest(countsByTopology(constraint.topologyKey, nodes, cluster, countOn)),
    );
    return average(ratings, nodes.length);
  };
}

/** A profile with its own list of default constraints does not use this score. */
export function ownerSpread({ defaultingType }: PluginArguments): Score {
  return (pod, nodes, cluster) => {
    if (defaultingType === 'List' || (pod.spec.topologySpreadConstraints ?? []).length > 0) return null;
    const groups = relatives(pod, cluster);
    if (groups === null) return null;
    const countOn = countOfGroups(groups);
    const ofNodes = fewestIsBest(nodes.map(({ facts }) => countOn(facts.name)));
    if (ofNodes === null) return null;
    const hasZones = nodes.some(({ facts }) => labelAt(facts.labels, zoneKey) !== undefined);
    if (!hasZones) return ofNodes;
    return average([ofNodes, fewestIsBest(countsByTopology(zoneKey, nodes, cluster, countOn))], nodes.length);
  };
}

/**
 * Returns for each node the number of pods in its topology domain. The count includes nodes on which the new
 * pod does not fit. A node without the label counts as a separate domain.
 */
function countsByTopology(
  key: string,
  nodes: readonly NodeView[],
  cluster: Snapshot,
  countOn: (nodeName: string) => number,
): readonly number[] {
  const counts = new Map<string, number>();
  for (const { facts } of cluster.nodes) {
    const value = labelAt(facts.labels, key);
    if (value !== undefined) counts.set(value, (counts.get(value) ?? 0) + countOn(facts.name));
  }
  return nodes.map(({ facts }) => {
    const value = labelAt(facts.labels, key);
    return value === undefined ? countOn(facts.name) : (counts.get(value) ?? 0);
  });
}

/** Ignores missing ratings. Null if all are missing. */
function average(ratings: readonly (readonly number[] | null)[], length: number): readonly number[] | null {
  const given = ratings.filter((one) => one !== null);
  if (given.length === 0) return null;
  return Array.from(
    { length },
    (_, index) => given.reduce((sum, one) => sum + (one[index] as number), 0) / given.length,
  );
}
