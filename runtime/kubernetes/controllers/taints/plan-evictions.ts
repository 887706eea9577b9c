/**
 * Deletes pods from a node when they no longer tolerate its NoExecute taints. If the node stopped responding,
 * its pods also lose the condition Ready, so that Services and Deployments do not count on them.
 * (pkg/controller/tainteviction, nodelifecycle: MarkPodsNotReady) Pure.
 */
import type { NodeObject, PodObject } from '../../api/objects/object-bytes.ts';
import { hasCondition } from '../../api/objects/object-state.ts';
import type { Taint } from '../../api/schemas/generated/types/api-core-v1.ts';
import { conditionPatch } from '../../client/machinery/patch-condition.ts';
import { isActive, isReady } from '../../client/machinery/pod-state.ts';
import { refIn, resources } from '../../client/object-ref.ts';
import type { Write } from '../../client/writes.ts';
import { notReadyKey } from '../nodes/node-object.ts';
import { unreachableKey } from '../nodes/plan-node-health.ts';
import { acceptsTaint } from './tolerates.ts';

export interface ObservedPods {
  /** Null if the node is missing. The controller in `pods/` then deletes its pods. */
  readonly node: NodeObject | null;
  readonly pods: readonly PodObject[];
  /**
   * How long ago this machine first noticed each pod on the tainted node, by the pod's UID. Contains only
   * pods that tolerate the taints for a limited time.
   */
  readonly limitedMilliseconds: ReadonlyMap<string, number>;
  /**
   * UIDs of pods that have been seen as not ready since the node stopped responding. Each pod is marked as
   * not ready only once. If the pod becomes ready again, its node must still be writing statuses, and would
   * overwrite a second mark too.
   */
  readonly marked: ReadonlySet<string>;
  /**
   * UIDs of pods that stay although the node is unreachable or not ready. Other taints still evict them.
   * Default: none.
   */
  readonly spared?: ReadonlySet<string>;
  /** As `metav1.Time`. */
  readonly now: string;
}

const healthKeys: readonly string[] = [notReadyKey, unreachableKey];
/** Spared pods are checked at this interval, because the reasons to spare them end without an event. */
const sparedMilliseconds = 2_000;

export function planEvictions(observed: ObservedPods): readonly Write[] {
  const { node, pods, marked, now } = observed;
  if (node === null) return [];
  return pods.filter(isActive).flatMap((pod) => {
    const isMisleading = isSilent(node) && isReady(pod) && !marked.has(pod.metadata.uid ?? '');
    return [
      ...(isMisleading ? [conditionPatch(pod, { type: 'Ready', status: 'False', ...silence }, now)] : []),
      ...(leftMilliseconds(observed, pod) === 0 ? evictionOf(pod, now) : []),
    ];
  });
}

/** Milliseconds until the next pod must be deleted or checked. Null if no pod has a time limit. */
export function nextEvictionInMilliseconds(observed: ObservedPods): number | null {
  const left = observed.pods
    .filter(isActive)
    .map((pod) => leftMilliseconds(observed, pod))
    .filter((milliseconds) => milliseconds !== null && milliseconds > 0) as readonly number[];
  if (observed.spared?.size) return Math.min(sparedMilliseconds, ...left);
  return left.length === 0 ? null : Math.min(...left);
}

/**
 * How long the pod may stay on a node with these taints. Null means no limit. 0 means that the pod does not
 * tolerate one of the taints.
 */
export function toleratedMilliseconds(pod: PodObject, node: NodeObject, isSpared = false): number | null {
  const tolerations = pod.spec?.tolerations ?? [];
  const limits = evictingTaints(node).map((taint) => {
    if (isSpared && healthKeys.includes(taint.key)) return null;
    const toleration = tolerations.find((one) => acceptsTaint(one, taint));
    if (toleration === undefined) return 0;
    const { tolerationSeconds } = toleration;
    return tolerationSeconds === undefined ? null : Math.max(0, Number(tolerationSeconds) * 1000);
  });
  const limited = limits.filter((limit) => limit !== null);
  return limited.length === 0 ? null : Math.min(...limited);
}

export function evictingTaints(node: NodeObject): readonly Taint[] {
  return (node.spec?.taints ?? []).filter(({ effect }) => effect === 'NoExecute');
}

export function isSilent(node: NodeObject): boolean {
  return hasCondition(node, 'Ready', 'Unknown');
}

function leftMilliseconds(
  { node, limitedMilliseconds, spared }: ObservedPods,
  pod: PodObject,
): number | null {
  const tolerated =
    node === null ? null : toleratedMilliseconds(pod, node, spared?.has(pod.metadata.uid ?? ''));
  return tolerated === null
    ? null
    : Math.max(0, tolerated - (limitedMilliseconds.get(pod.metadata.uid ?? '') ?? 0));
}

const silence = { reason: 'NodeNotReady', message: 'Node is not ready' };

function evictionOf(pod: PodObject, now: string): readonly Write[] {
  const { uid = '' } = pod.metadata;
  const reason = 'DeletionByTaintManager';
  const message = 'Taint manager: deleting due to NoExecute taint';
  return [
    conditionPatch(pod, { type: 'DisruptionTarget', status: 'True', reason, message }, now),
    { kind: 'remove', ref: refIn(resources.pods, pod.metadata), options: { uid } },
  ];
}
