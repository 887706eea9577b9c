/**
 * Applies the preferred affinity and anti-affinity between pods, in both directions: the preferences of the
 * new pod, and those of the pods that are already running. (pkg/scheduler/framework/plugins/interpodaffinity)
 * Pure.
 */

import type { PluginArguments } from '../../../config/scheduler-schema.ts';
import type { Affinity, WeightedPodAffinityTerm } from '../../api/schemas/generated/types/api-core-v1.ts';
import { selectedPods, TopologyCounts } from '../rules/affinity-terms.ts';
import { best, type Score } from './score.ts';

export function preferredPods(args: PluginArguments): Score {
  const { hardPodAffinityWeight = 1, ignorePreferredTermsOfExistingPods = false } = args;
  return (pod, nodes, cluster) => {
    if (ignorePreferredTermsOfExistingPods && termsOf(pod.affinity).length === 0) return null;
    const counts = new TopologyCounts();
    for (const { weight, podAffinityTerm } of termsOf(pod.affinity))
      for (const group of selectedPods(podAffinityTerm, pod.namespace, cluster).groups())
        counts.addGroup(podAffinityTerm.topologyKey, group, cluster, weight);
    for (const group of cluster.groupsWithAffinity())
      for (const { weight, podAffinityTerm } of [
        ...termsOf(group.affinity),
        ...requiredTermsOf(group.affinity, hardPodAffinityWeight),
      ])
        if (selectedPods(podAffinityTerm, group.namespace, cluster).includes(pod))
          counts.addGroup(podAffinityTerm.topologyKey, group, cluster, weight);
    const keys = counts.keys();
    if (keys.length === 0) return null;
    const sums = nodes.map(({ facts }) => keys.reduce((sum, key) => sum + counts.at(key, facts.labels), 0));
    const least = sums.reduce((a, b) => Math.min(a, b));
    const most = sums.reduce((a, b) => Math.max(a, b));
    return most === least ? null : sums.map((sum) => (best * (sum - least)) / (most - least));
  };
}

/** Returns the preferred terms. Terms of anti-affinity get negative weights. */
function termsOf({ podAffinity, podAntiAffinity }: Affinity): readonly WeightedPodAffinityTerm[] {
  const apart = podAntiAffinity?.preferredDuringSchedulingIgnoredDuringExecution ?? [];
  return [
    ...(podAffinity?.preferredDuringSchedulingIgnoredDuringExecution ?? []),
    ...apart.map(({ weight, podAffinityTerm }) => ({ weight: -weight, podAffinityTerm })),
  ];
}

/**
 * Returns the required affinity terms of a running pod as preferences with a small weight. A running pod
 * thereby attracts the new pods that match its terms.
 */
function requiredTermsOf({ podAffinity }: Affinity, weight: number): readonly WeightedPodAffinityTerm[] {
  const required = podAffinity?.requiredDuringSchedulingIgnoredDuringExecution ?? [];
  return required.map((podAffinityTerm) => ({ weight, podAffinityTerm }));
}
