/**
 * Counts the pods of each group on each node. The pods of a group have equal namespace, owner, labels and
 * affinity.
 */
import type { PodFacts } from './pod-facts.ts';
import type { PodGroup } from './snapshot.ts';

interface CountedGroup extends PodGroup {
  readonly countByNode: Map<string, number>;
}

export function podGroups() {
  const byNamespace = new Map<string, Map<string, CountedGroup>>();
  const withAffinity = new Set<CountedGroup>();
  const open = (pod: PodFacts): CountedGroup => {
    const { namespace, owner, labels, isTerminating, affinity } = pod;
    const group = { namespace, owner, labels, isTerminating, affinity, countByNode: new Map() };
    if (hasRules(pod)) withAffinity.add(group);
    return group;
  };
  return {
    add: (pod: PodFacts, nodeName: string) => {
      const groups = byNamespace.get(pod.namespace) ?? new Map<string, CountedGroup>();
      byNamespace.set(pod.namespace, groups);
      const key = keyOf(pod);
      const group = groups.get(key) ?? open(pod);
      groups.set(key, group);
      group.countByNode.set(nodeName, (group.countByNode.get(nodeName) ?? 0) + 1);
    },
    remove: (pod: PodFacts, nodeName: string) => {
      const groups = byNamespace.get(pod.namespace);
      const key = keyOf(pod);
      const group = groups?.get(key);
      if (groups === undefined || group === undefined) return;
      const left = (group.countByNode.get(nodeName) ?? 0) - 1;
      if (left > 0) group.countByNode.set(nodeName, left);
      else group.countByNode.delete(nodeName);
      if (group.countByNode.size > 0) return;
      groups.delete(key);
      withAffinity.delete(group);
      if (groups.size === 0) byNamespace.delete(pod.namespace);
    },
    areSame: (a: PodFacts, b: PodFacts) => a.namespace === b.namespace && keyOf(a) === keyOf(b),
    inNamespace: (namespace: string): Iterable<PodGroup> => byNamespace.get(namespace)?.values() ?? [],
    withAffinity: (): Iterable<PodGroup> => withAffinity,
  };
}

function keyOf(pod: PodFacts): string {
  const { owner, labels, isTerminating, affinity } = pod;
  return JSON.stringify([owner, isTerminating, labels, hasRules(pod) ? affinity : null]);
}

function hasRules({ affinity }: PodFacts): boolean {
  return (affinity.podAffinity ?? affinity.podAntiAffinity ?? null) !== null;
}
