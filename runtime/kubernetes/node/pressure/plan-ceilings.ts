/**
 * Plans the ceiling of a pod: a memory limit that follows what the machine has left. A pod that grows faster
 * than the node can evict it hits its own ceiling, so the kernel kills a container of this pod. Without a
 * ceiling, the kernel first drops the system's code, and then kills the largest process of any pod. Pure.
 */

export interface PodMemory {
  readonly workingBytes: number;
  readonly requestedBytes: number;
  /** The limit in the pod's specification; Infinity if it has none. */
  readonly ownLimitBytes: number;
}

export interface Headroom {
  /** How much all pods together may still grow. */
  readonly freeBytes: number;
  /** The memory of the largest pod that exceeds its request. */
  readonly largestBytes: number;
}

const mebibyte = 1024 ** 2;
/** With this much headroom, pods get no ceilings, because the next check comes before it is used up. */
export const plentifulMemoryBytes = 4096 * mebibyte;
/**
 * Pods may exceed the headroom by `overdraftBytes`, one step at a time. That is just beyond the threshold for
 * evictions. So slow growth ends in an eviction, which respects priorities.
 */
const overdraftBytes = 32 * mebibyte;
const [minStepBytes, maxStepBytes] = [2 * mebibyte, 16 * mebibyte];
/** A smaller pod is not the cause of a shortage. */
const minCeilingBytes = 64 * mebibyte;

/** Returns Infinity for no limit. Only a pod that outgrows its request and all greedy pods can hit it. */
export function planCeiling(pod: PodMemory, { freeBytes, largestBytes }: Headroom): number {
  const { workingBytes, requestedBytes, ownLimitBytes } = pod;
  if (freeBytes >= plentifulMemoryBytes) return ownLimitBytes;
  const step = Math.min(Math.max(freeBytes + overdraftBytes, minStepBytes), maxStepBytes);
  const floor = Math.max(minCeilingBytes, Math.max(workingBytes, requestedBytes, largestBytes) + step);
  return Math.min(ownLimitBytes, Math.floor(Math.max(floor, workingBytes + freeBytes)));
}

/** Returns `Headroom.largestBytes`. */
export function largestOf(pods: readonly PodMemory[]): number {
  return Math.max(0, ...pods.map((pod) => (pod.workingBytes > pod.requestedBytes ? pod.workingBytes : 0)));
}
