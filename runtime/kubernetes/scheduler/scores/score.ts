/** The interface of all scores. `all-scores.ts` lists them with their weights. */
import type { PodFacts } from '../cluster/pod-facts.ts';
import type { NodeView, Snapshot } from '../cluster/snapshot.ts';

/**
 * Rates the nodes on which the pod fits, from 0 (worst) to 100. The result has a rating for each node in
 * `nodes`. Null if the pod has no preference of this kind. Pure.
 */
export type Score = (
  pod: PodFacts,
  nodes: readonly NodeView[],
  cluster: Snapshot,
) => readonly number[] | null;

export const best = 100;

/**
 * The node with the most points gets the rating `best`, and a node without points gets 0. Null if no node has
 * points.
 */
export function mostIsBest(points: readonly number[]): readonly number[] | null {
  const most = points.reduce((a, b) => Math.max(a, b), 0);
  return most === 0 ? null : points.map((count) => (best * count) / most);
}

/**
 * A node without points gets the rating `best`, and the node with the most points gets 0. Null if no node has
 * points.
 */
export function fewestIsBest(points: readonly number[]): readonly number[] | null {
  return mostIsBest(points)?.map((rating) => best - rating) ?? null;
}
