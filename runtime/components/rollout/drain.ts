/**
 * Plans how the pods leave a machine before it restarts. Each workload moves one pod at a time, and waits
 * until the replacement is ready. Pure.
 */
import type { ApiObject, PodObject } from '../../kubernetes/api/objects/object-bytes.ts';
import { controllerOf } from '../../kubernetes/client/machinery/ownership.ts';
import { hasEnded, isActive, isReady } from '../../kubernetes/client/machinery/pod-state.ts';

export interface DrainObservation {
  readonly node: string;
  /** The pods of all nodes. */
  readonly pods: readonly PodObject[];
  /** `moved` of the last plan. */
  readonly moved: Readonly<Record<string, number>>;
  /** Whether another machine could run the pod's replacement. */
  readonly canMove: (pod: PodObject) => boolean;
  /** Groups of this node's pods that share a volume with one writer. */
  readonly groups: readonly (readonly ApiObject[])[];
  /** Whether the replacement may start while the pod still runs. */
  readonly canSurge: (pod: PodObject) => boolean;
  /** Whether the replacement is worth waiting for. It is not if the workload was already broken. */
  readonly isAwaited: (pod: PodObject) => boolean;
}

export interface DrainPlan {
  readonly evict: readonly ApiObject[];
  /** Each of these groups leaves at once, because no replacement can start before that. */
  readonly together: DrainObservation['groups'];
  /** These pods get their replacement first. */
  readonly surge: readonly ApiObject[];
  /** How many ready pods each workload had when its first pod was moved, by the uid of its controller. */
  readonly moved: Readonly<Record<string, number>>;
  /** The pods that have not left, and the replacements that are not ready. */
  readonly podsLeft: number;
}

/** A Job's pod serves no visitor, and may end at any time. */
const awaitedKinds = ['ReplicaSet', 'ReplicationController', 'StatefulSet'];

export function planDrain(seen: DrainObservation): DrainPlan {
  const plan = { evict: [] as ApiObject[], surge: [] as ApiObject[], moved: { ...seen.moved }, podsLeft: 0 };
  const groupOf = (pod: PodObject) => seen.groups.find((group) => group.includes(pod));
  const living = seen.pods.filter((pod) => !hasEnded(pod));
  for (const [uid, pods] of Map.groupBy(living, (pod) => controllerOf(pod)?.uid ?? '')) {
    const leaving = pods.filter((pod) => (groupOf(pod) ?? [pod]).every((one) => mustLeave(one, seen)));
    if (leaving.length === 0 && !(uid in seen.moved)) continue;
    const serving = pods.filter(isServing).length;
    const wanted = seen.moved[uid] ?? serving;
    const isPatient =
      pods.every((pod) => awaitedKinds.includes(controllerOf(pod)?.kind ?? '') && seen.isAwaited(pod)) &&
      !pods.some(isUnschedulable);
    const isShort = isPatient && serving < wanted;
    plan.moved[uid] = wanted;
    plan.podsLeft += Math.max(leaving.length, Number(isShort && pods.some((pod) => !isServing(pod))));
    plan.evict.push(...leaving.filter((pod) => isActive(pod) && !(isPatient && isReady(pod))));
    const next = isPatient && !isShort ? leaving.find(isServing) : undefined;
    if (next !== undefined) (serving === 1 && seen.canSurge(next) ? plan.surge : plan.evict).push(next);
  }
  const together = seen.groups.filter((group) => group.some((pod) => plan.evict.includes(pod)));
  return { ...plan, together, evict: plan.evict.filter((pod) => groupOf(pod) === undefined) };
}

/**
 * Pods of a DaemonSet stay, because they belong to this machine. Pods without a controller stay too, because
 * nobody would recreate them on another machine. They run again after the restart.
 */
function mustLeave(pod: PodObject, { node, canMove }: DrainObservation): boolean {
  const kind = controllerOf(pod)?.kind;
  return (pod.spec?.nodeName ?? '') === node && !!kind && kind !== 'DaemonSet' && canMove(pod);
}

function isServing(pod: PodObject): boolean {
  return isActive(pod) && isReady(pod);
}

function isUnschedulable(pod: PodObject): boolean {
  return (pod.status?.conditions ?? []).some((one) => one.reason === 'Unschedulable');
}
