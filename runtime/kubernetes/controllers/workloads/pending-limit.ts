/**
 * Limits the pods that a workload creates ahead of the nodes. Without it, one large number in `replicas`
 * would fill the datastore, and the memory of each node that leads. Pure.
 */
import type { ApiObject, PodObject } from '../../api/objects/object-bytes.ts';
import { stringifyJson } from '../../api/schemas/json-text.ts';

/** A workload with this many pending pods gets further ones only when some of them have started. */
const maxPendingPods = 1_000;
/** The same limit as a size, for large templates. */
const maxPendingBytes = 8 * 2 ** 20;
/** At most this many pods are created or deleted before a controller observes the state again. */
export const maxPodsAtOnce = 500;

/** Returns how many pods the workload may create now. */
export function roomForPods(workload: ApiObject, pods: readonly PodObject[]): number {
  const podBytes = stringifyJson(workload.spec ?? {}).length;
  const limit = Math.min(maxPendingPods, Math.ceil(maxPendingBytes / podBytes));
  const pending = pods.filter((pod) => pod.status?.phase === 'Pending').length;
  return Math.max(0, Math.min(maxPodsAtOnce, limit - pending));
}
