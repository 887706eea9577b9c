/** Reads from a pod's status whether it runs, is ready and is available. (pkg/api/v1/pod/util.go) Pure. */
import type { PodObject } from '../../api/objects/object-bytes.ts';
import { isDeleted } from '../../api/objects/object-state.ts';
import type { PodCondition } from '../../api/schemas/generated/types/api-core-v1.ts';

/** Whether all containers of the pod have ended for good. */
export function hasEnded(pod: PodObject): boolean {
  return ['Succeeded', 'Failed'].includes(pod.status?.phase ?? '');
}

/** Whether the pod counts as a replica: it has not ended, and is not being deleted. */
export function isActive(pod: PodObject): boolean {
  return !hasEnded(pod) && !isDeleted(pod);
}

/** Returns '' until the pod is bound to a node. */
export function nodeOf(pod: PodObject): string {
  return pod.spec?.nodeName ?? '';
}

export function isReady(pod: PodObject): boolean {
  return readyCondition(pod)?.status === 'True';
}

/** When the pod became ready, in milliseconds since 1970; null if it is not ready. */
export function readySinceMilliseconds(pod: PodObject): number | null {
  const condition = readyCondition(pod);
  return condition?.status === 'True' ? Date.parse(condition.lastTransitionTime ?? '') || 0 : null;
}

/**
 * When the pod stopped being ready, in milliseconds since 1970; null if it is ready, or the time is unknown.
 */
export function notReadySinceMilliseconds(pod: PodObject): number | null {
  const condition = readyCondition(pod);
  return condition?.status === 'False' ? Date.parse(condition.lastTransitionTime ?? '') || null : null;
}

/**
 * Milliseconds until the pod has been ready for `minReadySeconds`, and counts as available. 0 if it is
 * available now; null if it is not ready.
 */
export function availableInMilliseconds(
  pod: PodObject,
  minReadySeconds: number,
  nowMilliseconds: number,
): number | null {
  const since = readySinceMilliseconds(pod);
  return since === null ? null : Math.max(0, since + minReadySeconds * 1000 - nowMilliseconds);
}

/** Milliseconds until the next ready pod becomes available; null if none is waiting. */
export function nextAvailableInMilliseconds(
  pods: readonly PodObject[],
  minReadySeconds: number,
  nowMilliseconds: number,
): number | null {
  const delays = pods
    .map((pod) => availableInMilliseconds(pod, minReadySeconds, nowMilliseconds) ?? 0)
    .filter((ms) => ms > 0);
  return delays.length === 0 ? null : Math.min(...delays);
}

function readyCondition(pod: PodObject): PodCondition | undefined {
  return pod.status?.conditions?.find(({ type }) => type === 'Ready');
}
