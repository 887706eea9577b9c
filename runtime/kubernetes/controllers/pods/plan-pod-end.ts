/**
 * Deletes pods that no node takes care of. These are all pods of missing nodes, and terminating pods that are
 * unscheduled or on an out-of-service node. Also deletes the oldest finished pods if there are more than
 * `maxFinishedPods`. (pkg/controller/podgc) Pure.
 */
import type { ApiObject, NodeObject, PodObject } from '../../api/objects/object-bytes.ts';
import { hasCondition, isDeleted } from '../../api/objects/object-state.ts';
import type { PodCondition } from '../../api/schemas/generated/types/api-core-v1.ts';
import { podStatusPatch } from '../../client/machinery/patch-condition.ts';
import { hasEnded } from '../../client/machinery/pod-state.ts';
import { refIn, resources } from '../../client/object-ref.ts';
import type { Write } from '../../client/writes.ts';

export interface ObservedPods {
  readonly pods: readonly PodObject[];
  readonly nodes: readonly NodeObject[];
  /**
   * Names of nodes whose pods are deleted, because the nodes have been missing for `quarantineMilliseconds`
   * (`end-pods.ts`). A node that has been missing for less time may still register.
   */
  readonly gone: ReadonlySet<string>;
  /** As `metav1.Time`. */
  readonly now: string;
}

const maxFinishedPods = 12_500;
const outOfService = 'node.kubernetes.io/out-of-service';

export function planPodEnd({ pods, nodes, gone, now }: ObservedPods): readonly Write[] {
  const unserved = new Set(nodes.filter(isOutOfService).map(({ metadata }) => metadata.name));
  const ended = pods.filter(hasEnded).sort((a, b) => (createdAt(a) < createdAt(b) ? -1 : 1));
  const tooMany = new Set(ended.slice(0, Math.max(0, ended.length - maxFinishedPods)));
  return pods.flatMap((pod) => {
    const node = pod.spec?.nodeName ?? '';
    if (gone.has(node)) return removal(pod, orphaned(pod, now));
    if (isDeleted(pod) && (node === '' || unserved.has(node)))
      return removal(pod, hasEnded(pod) ? null : { phase: 'Failed' });
    return tooMany.has(pod) ? removal(pod, null) : [];
  });
}

/** @param status written before the pod is deleted; null for none */
function removal(pod: PodObject, status: object | null): readonly Write[] {
  const ref = refIn(resources.pods, pod.metadata);
  const { uid = '' } = pod.metadata;
  const told = status === null ? [] : [podStatusPatch(pod, status)];
  return [...told, { kind: 'remove', ref, options: { uid, graceSeconds: 0 } }];
}

function orphaned(pod: PodObject, now: string): object | null {
  if (hasEnded(pod)) return null;
  const condition: PodCondition = {
    type: 'DisruptionTarget',
    status: 'True',
    lastTransitionTime: now,
    reason: 'DeletionByPodGC',
    message: 'PodGC: node no longer exists',
  };
  return { phase: 'Failed', conditions: [condition] };
}

function createdAt({ metadata }: ApiObject): string {
  return metadata.creationTimestamp ?? '';
}

/**
 * Whether the node is not ready and has the taint `outOfService`. Users add this taint when no pod runs on
 * the node any more.
 */
export function isOutOfService(node: NodeObject): boolean {
  return !hasCondition(node, 'Ready') && (node.spec?.taints ?? []).some(({ key }) => key === outOfService);
}
