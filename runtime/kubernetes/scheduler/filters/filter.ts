/** The interface of all filters. `all-filters.ts` lists them. */
import type { PodFacts } from '../cluster/pod-facts.ts';
import type { NodeView, Snapshot } from '../cluster/snapshot.ts';

/** A change of the cluster after which a refused pod may fit. */
export type ClusterChange = 'node' | 'podPlaced' | 'podRemoved' | 'claim';

export interface Filter {
  /**
   * If this filter refused a pod, the pod may fit after one of these changes. `node` need not be listed:
   * after a change of a node, every refused pod is tried again.
   */
  readonly helpedBy: readonly ClusterChange[];
  /**
   * Does the work that is the same for all nodes. Returns null if the pod has no requirement of this kind.
   * Pure.
   */
  readonly prepare: (pod: PodFacts, cluster: Snapshot) => NodeTest | null;
}

/**
 * Returns why the pod cannot run on the node, in the words of the upstream scheduler. Empty if the pod can
 * run.
 */
export type NodeTest = (node: NodeView) => readonly string[];

export const fits: readonly string[] = [];
