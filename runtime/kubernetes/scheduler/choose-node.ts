/**
 * Chooses a node for a pod: filters find the nodes on which it fits, and scores choose the best of these.
 * (pkg/scheduler/schedule_one.go) Pure.
 */
import type { PodFacts } from './cluster/pod-facts.ts';
import type { NodeView, Snapshot } from './cluster/snapshot.ts';
import type { ClusterChange, Filter, NodeTest } from './filters/filter.ts';
import type { Profile } from './profiles/read-profiles.ts';

export type Choice =
  | { readonly kind: 'node'; readonly name: string }
  | {
      readonly kind: 'none';
      /** Says how many nodes were refused for each reason, in the words of the upstream scheduler. */
      readonly message: string;
      /** Changes after which the pod may fit. */
      readonly helpedBy: ReadonlySet<ClusterChange>;
      /** The nodes on which the pod might fit if other pods were removed. */
      readonly candidates: readonly string[];
    };

/** The search for nodes ends early only after it has found at least this many suitable nodes. */
const minFitting = 100;

/** @param random returns a number from 0 to 1. It breaks ties between nodes. */
export function chooseNode(pod: PodFacts, cluster: Snapshot, profile: Profile, random: () => number): Choice {
  const { nodes } = cluster;
  const helpedBy = new Set<ClusterChange>(['node']);
  const candidates: string[] = [];
  if (nodes.length === 0)
    return { kind: 'none', message: 'no nodes available to schedule pods', helpedBy, candidates };
  const tests = testsFor(pod, cluster, profile);
  const reasons = new Map<string, number>();
  const isFitting = (node: NodeView): boolean => {
    for (const { filter, test } of tests) {
      const found = test(node);
      if (found.length === 0) continue;
      for (const reason of found) reasons.set(reason, (reasons.get(reason) ?? 0) + 1);
      for (const change of filter.helpedBy) helpedBy.add(change);
      if (filter.helpedBy.includes('podRemoved')) candidates.push(node.facts.name);
      return false;
    }
    return true;
  };
  const enough = enoughFitting(nodes.length, profile.percentageOfNodesToScore);
  // A search that may end early starts at a random node, so that all nodes get pods.
  const start = enough < nodes.length ? Math.floor(random() * nodes.length) : 0;
  const fitting: NodeView[] = [];
  for (let index = 0; index < nodes.length && fitting.length < enough; index += 1) {
    const node = nodes[(start + index) % nodes.length] as NodeView;
    if (isFitting(node)) fitting.push(node);
  }
  if (fitting.length === 0)
    return { kind: 'none', message: explain(reasons, nodes.length), helpedBy, candidates };
  return { kind: 'node', name: bestOf(pod, fitting, cluster, profile, random) };
}

/**
 * Returns the number of suitable nodes at which the search stops. If `percentage` is 0, Kubernetes' formula
 * derives the percentage from the number of nodes.
 */
function enoughFitting(nodeCount: number, percentage: number): number {
  const used = percentage > 0 ? percentage : Math.max(5, 50 - Math.floor(nodeCount / 125));
  return Math.max(minFitting, Math.floor((nodeCount * used) / 100));
}

/** Whether the pod can run on this node. */
export function fitsOn(pod: PodFacts, nodeName: string, cluster: Snapshot, profile: Profile): boolean {
  const node = cluster.node(nodeName);
  return node !== null && testsFor(pod, cluster, profile).every(({ test }) => test(node).length === 0);
}

function testsFor(
  pod: PodFacts,
  cluster: Snapshot,
  { filters }: Profile,
): readonly { readonly filter: Filter; readonly test: NodeTest }[] {
  return filters.flatMap((filter) => {
    const test = filter.prepare(pod, cluster);
    return test === null ? [] : [{ filter, test }];
  });
}

export function explain(reasons: ReadonlyMap<string, number>, nodeCount: number): string {
  const counted = [...reasons].map(([reason, count]) => `${count} ${reason}`).sort();
  return `0/${nodeCount} nodes are available: ${counted.join(', ')}.`;
}

function bestOf(
  pod: PodFacts,
  nodes: readonly NodeView[],
  cluster: Snapshot,
  { scores }: Profile,
  random: () => number,
): string {
  const totals = new Float64Array(nodes.length);
  for (const [score, weight] of nodes.length === 1 ? [] : scores) {
    const ratings = score(pod, nodes, cluster);
    if (ratings === null) continue;
    // Ratings are rounded, so that tiny differences do not always prefer the same node.
    for (let index = 0; index < totals.length; index += 1)
      totals[index]! += weight * Math.round(ratings[index] as number);
  }
  const highest = totals.reduce((a, b) => Math.max(a, b));
  const equal = nodes.filter((_, index) => totals[index] === highest);
  const chosen = equal[Math.min(equal.length - 1, Math.floor(random() * equal.length))] as NodeView;
  return chosen.facts.name;
}
