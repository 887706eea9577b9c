/**
 * Chooses the pod that a node evicts when its memory or its disk is nearly full. (pkg/kubelet/eviction) Pure.
 */
import { criticalPriority } from '../container/resources.ts';
export interface PodUse {
  readonly uid: string;
  readonly priority: number;
  readonly usedBytes: number;
  readonly requestedBytes: number;
}

export interface Usefulness {
  /** A pod that uses less is not worth evicting. */
  readonly minBytes: number;
  /** If the larger pods together use less, something else causes the shortage. */
  readonly minTotalBytes: number;
}

/**
 * Prefers pods that use more than they have requested. Among these, prefers the lowest priority, and then the
 * pod that exceeds its request the most. Returns null if no pod may be evicted, or if eviction would free
 * too little.
 */
export function chooseVictim(
  pods: readonly PodUse[],
  { minBytes, minTotalBytes }: Usefulness,
): PodUse | null {
  // Critical pods are never evicted, because the cluster needs them.
  const candidates = pods.filter(
    ({ priority, usedBytes }) => priority < criticalPriority && usedBytes >= minBytes,
  );
  if (candidates.reduce((sum, { usedBytes }) => sum + usedBytes, 0) < minTotalBytes) return null;
  const excess = ({ usedBytes, requestedBytes }: PodUse): number => usedBytes - requestedBytes;
  const [first = null] = candidates.toSorted(
    (a, b) =>
      Number(excess(b) > 0) - Number(excess(a) > 0) || a.priority - b.priority || excess(b) - excess(a),
  );
  return first;
}
