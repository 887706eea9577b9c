/**
 * Applies the required affinity and anti-affinity between pods: the rules of the new pod, and the
 * anti-affinity of the pods that are already running. (pkg/scheduler/framework/plugins/interpodaffinity)
 * Pure.
 */
import type { PodAffinityTerm } from '../../api/schemas/generated/types/api-core-v1.ts';
import type { PodFacts } from '../cluster/pod-facts.ts';
import type { Snapshot } from '../cluster/snapshot.ts';
import { selectedPods, TopologyCounts } from '../rules/affinity-terms.ts';
import { labelAt } from '../rules/label-rules.ts';
import { type Filter, fits, type NodeTest } from './filter.ts';

const isApart = ["node(s) didn't match pod affinity rules"];
const isTogether = ["node(s) didn't match pod anti-affinity rules"];
const isRefused = ["node(s) didn't satisfy existing pods anti-affinity rules"];

export const podAffinity: Filter = {
  helpedBy: ['podPlaced', 'podRemoved'],
  prepare: (pod, cluster) => {
    const { podAffinity: near, podAntiAffinity: apart } = pod.affinity;
    const tests = [
      affinityTest(near?.requiredDuringSchedulingIgnoredDuringExecution ?? [], pod, cluster),
      antiAffinityTest(apart?.requiredDuringSchedulingIgnoredDuringExecution ?? [], pod, cluster),
      othersTest(pod, cluster),
    ].filter((test) => test !== null);
    if (tests.length === 0) return null;
    return (node) => {
      for (const test of tests) {
        const reasons = test(node);
        if (reasons.length > 0) return reasons;
      }
      return fits;
    };
  },
};

/**
 * Applies the required affinity of the new pod. For each term, the node's topology domain must contain a pod
 * that matches all terms. If no such pod runs and the terms select the new pod itself, the new pod may run
 * anywhere. Without this exception, the first pod of a group could never start.
 */
function affinityTest(terms: readonly PodAffinityTerm[], pod: PodFacts, cluster: Snapshot): NodeTest | null {
  const [first, ...others] = terms.map((term) => selectedPods(term, pod.namespace, cluster));
  if (first === undefined) return null;
  const groups = first.groups().filter((group) => others.every(({ includes }) => includes(group)));
  const counts = new TopologyCounts();
  for (const { topologyKey } of terms)
    for (const group of groups) counts.addGroup(topologyKey, group, cluster);
  const mayBeFirst = counts.keys().length === 0 && [first, ...others].every(({ includes }) => includes(pod));
  return ({ facts: { labels } }) => {
    const isNear = terms.every(({ topologyKey }) =>
      mayBeFirst ? labelAt(labels, topologyKey) !== undefined : counts.at(topologyKey, labels) > 0,
    );
    return isNear ? fits : isApart;
  };
}

function antiAffinityTest(
  terms: readonly PodAffinityTerm[],
  pod: PodFacts,
  cluster: Snapshot,
): NodeTest | null {
  const counts = new TopologyCounts();
  for (const term of terms)
    for (const group of selectedPods(term, pod.namespace, cluster).groups())
      counts.addGroup(term.topologyKey, group, cluster);
  return refuseWhere(counts, isTogether);
}

/** Applies the anti-affinity of the pods that are already running. */
function othersTest(pod: PodFacts, cluster: Snapshot): NodeTest | null {
  const counts = new TopologyCounts();
  for (const group of cluster.groupsWithAffinity()) {
    const terms = group.affinity.podAntiAffinity?.requiredDuringSchedulingIgnoredDuringExecution ?? [];
    for (const term of terms)
      if (selectedPods(term, group.namespace, cluster).includes(pod))
        counts.addGroup(term.topologyKey, group, cluster);
  }
  return refuseWhere(counts, isRefused);
}

function refuseWhere(counts: TopologyCounts, reasons: readonly string[]): NodeTest | null {
  const keys = counts.keys();
  if (keys.length === 0) return null;
  return ({ facts: { labels } }) => (keys.some((key) => counts.at(key, labels) > 0) ? reasons : fits);
}
