/**
 * Applies topology spread constraints with `DoNotSchedule`: a topology domain may have at most `maxSkew` more
 * pods than the domain with the fewest pods. (pkg/scheduler/framework/plugins/podtopologyspread) Pure.
 */

import type { PluginArguments } from '../../../config/scheduler-schema.ts';
import type { TopologySpreadConstraint } from '../../api/schemas/generated/types/api-core-v1.ts';
import { tolerates } from '../../controllers/taints/tolerates.ts';
import { requiredNodes } from '../../controllers/workloads/node-terms.ts';
import type { PodFacts } from '../cluster/pod-facts.ts';
import type { NodeView } from '../cluster/snapshot.ts';
import { labelAt } from '../rules/label-rules.ts';
import { type Spread, spreadsOf } from '../rules/spread-constraints.ts';
import { type Filter, fits, type NodeTest } from './filter.ts';

const isUneven = ["node(s) didn't match pod topology spread constraints"];
const hasNoTopology = ["node(s) didn't match pod topology spread constraints (missing required label)"];

export function topologySpread(args: PluginArguments): Filter {
  return {
    helpedBy: ['podPlaced', 'podRemoved'],
    prepare: (pod, cluster) => {
      const spreads = spreadsOf(pod, cluster, 'DoNotSchedule', args);
      if (spreads.length === 0) return null;
      const keys = spreads.map(({ constraint }) => constraint.topologyKey);
      const nodes = cluster.nodes.filter(({ facts }) =>
        keys.every((key) => labelAt(facts.labels, key) !== undefined),
      );
      const tests = spreads.map((spread) => testOf(spread, pod, nodes));
      return (node) => tests.map((test) => test(node)).find(({ length }) => length > 0) ?? fits;
    },
  };
}

/** @param nodes the nodes that have the labels of all constraints. Only their pods count. */
function testOf(
  { constraint, countOn, includesPod }: Spread,
  pod: PodFacts,
  nodes: readonly NodeView[],
): NodeTest {
  const { topologyKey, maxSkew, minDomains } = constraint;
  const counts = new Map<string, number>();
  for (const node of nodes.filter(eligibleFor(constraint, pod))) {
    const value = node.facts.labels[topologyKey] as string;
    counts.set(value, (counts.get(value) ?? 0) + countOn(node.facts.name));
  }
  const isTooFew = counts.size < (minDomains ?? 1);
  const fewest = isTooFew ? 0 : [...counts.values()].reduce((a, b) => Math.min(a, b));
  const added = includesPod ? 1 : 0;
  return ({ facts: { labels } }) => {
    const value = labelAt(labels, topologyKey);
    if (value === undefined) return hasNoTopology;
    return (counts.get(value) ?? 0) + added - fewest > maxSkew ? isUneven : fits;
  };
}

/**
 * Selects the nodes whose pods count. By default, these are all nodes that the pod's node affinity allows,
 * even if the pod does not tolerate their taints.
 */
function eligibleFor(
  { nodeAffinityPolicy, nodeTaintsPolicy }: TopologySpreadConstraint,
  { spec }: PodFacts,
): (node: NodeView) => boolean {
  const matches = nodeAffinityPolicy === 'Ignore' ? null : requiredNodes(spec);
  return ({ facts }) => {
    if (matches !== null && !matches(facts)) return false;
    if (nodeTaintsPolicy !== 'Honor') return true;
    return facts.taints.every(
      (taint) => taint.effect === 'PreferNoSchedule' || tolerates(spec.tolerations, taint),
    );
  };
}
