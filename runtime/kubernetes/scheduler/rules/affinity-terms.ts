/** Finds the pods that an affinity term selects, and the topology domains in which they run. Pure. */
import type { PodAffinityTerm } from '../../api/schemas/generated/types/api-core-v1.ts';
import type { Labels } from '../../api/selectors/label-selector.ts';
import type { PodGroup, Snapshot } from '../cluster/snapshot.ts';
import { labelAt, labelMatch } from './label-rules.ts';

/** The parts of a pod or group that affinity terms compare. */
export interface Selectable {
  readonly namespace: string;
  readonly labels: Labels;
}

export interface SelectedPods {
  readonly includes: (pod: Selectable) => boolean;
  /** All groups for which `includes` returns true. */
  readonly groups: () => readonly PodGroup[];
}

/**
 * @param ownNamespace the namespace of the pod that has the term. It is used if the term selects no
 * namespaces
 */
export function selectedPods(
  { labelSelector, namespaces, namespaceSelector }: PodAffinityTerm,
  ownNamespace: string,
  cluster: Snapshot,
): SelectedPods {
  const matches = labelMatch(labelSelector);
  const named = new Set(namespaces ?? []);
  if (named.size === 0 && !namespaceSelector) named.add(ownNamespace);
  const selectsNamespace = labelMatch(namespaceSelector);
  const isIn = (namespace: string): boolean =>
    named.has(namespace) || (!!namespaceSelector && selectsNamespace(cluster.namespaceLabels(namespace)));
  return {
    includes: ({ namespace, labels }) => matches(labels) && isIn(namespace),
    groups: () => {
      const candidates = namespaceSelector ? cluster.namespaces().filter(isIn) : [];
      const all = new Set([...named, ...candidates]);
      return [...all].flatMap((namespace) =>
        [...cluster.groupsIn(namespace)].filter(({ labels }) => matches(labels)),
      );
    },
  };
}

/** A sum for each topology domain. A domain is the set of nodes with the same value of a label. */
export class TopologyCounts {
  readonly #counts = new Map<string, Map<string, number>>();

  /** Adds `weight` for each pod of the group. Nodes without the label are left out. */
  addGroup(key: string, { countByNode }: PodGroup, cluster: Snapshot, weight = 1): void {
    for (const [name, count] of countByNode) {
      const node = cluster.node(name);
      const value = node === null ? undefined : labelAt(node.facts.labels, key);
      if (value !== undefined) this.add(key, value, count * weight);
    }
  }

  add(key: string, value: string, amount: number): void {
    const counts = this.#counts.get(key) ?? new Map<string, number>();
    this.#counts.set(key, counts.set(value, (counts.get(value) ?? 0) + amount));
  }

  /** Returns the sum for the topology domain of a node with these labels; 0 if there is none. */
  at(key: string, labels: Labels): number {
    const value = labelAt(labels, key);
    return value === undefined ? 0 : (this.#counts.get(key)?.get(value) ?? 0);
  }

  /** The keys of labels for which something was counted. */
  keys(): readonly string[] {
    return [...this.#counts.keys()];
  }
}
