/**
 * Chooses the pods that are deleted when a ReplicaSet has too many. Pods whose deletion matters least come
 * first. (pkg/controller/controller_utils.go, ActivePodsWithRanks) Pure.
 */
import type { ApiObject, PodObject } from '../../api/objects/object-bytes.ts';
import { nodeOf, readySinceMilliseconds } from '../../client/machinery/pod-state.ts';

export interface SurplusOptions {
  readonly pods: readonly PodObject[];
  /** How many of `pods` to delete. */
  readonly count: number;
  /** The active pods of all ReplicaSets of the same Deployment, including `pods`. */
  readonly related: readonly ApiObject[];
  readonly nowMilliseconds: number;
}

export function surplusPods({ pods, count, related, nowMilliseconds }: SurplusOptions): readonly ApiObject[] {
  const perNode = new Map<string, number>();
  for (const pod of related) perNode.set(nodeOf(pod), (perNode.get(nodeOf(pod)) ?? 0) + 1);
  return pods
    .map((pod) => [ranksOf(pod, perNode.get(nodeOf(pod)) ?? 0, nowMilliseconds), pod] as const)
    .sort(([a], [b]) => compareRanks(a, b))
    .slice(0, count)
    .map(([, pod]) => pod);
}

const phases = ['Pending', 'Unknown', 'Running'];
/** Users set this annotation on pods whose deletion costs more or less than that of other pods. */
const costAnnotation = 'controller.kubernetes.io/pod-deletion-cost';

/**
 * Returns numbers that `compareRanks` compares one after the other. At the first difference, the pod with the
 * lower number is deleted first.
 */
function ranksOf(pod: PodObject, onSameNode: number, nowMilliseconds: number): readonly number[] {
  const readySince = readySinceMilliseconds(pod);
  const restarts = (pod.status?.containerStatuses ?? []).map((status) => status.restartCount);
  return [
    nodeOf(pod) === '' ? 0 : 1,
    phases.indexOf(pod.status?.phase ?? ''),
    readySince === null ? 0 : 1,
    Number(pod.metadata.annotations?.[costAnnotation] ?? '') || 0,
    -onSameNode,
    readySince === null ? 0 : magnitude(nowMilliseconds - readySince),
    -Math.max(0, ...restarts),
    magnitude(nowMilliseconds - (Date.parse(pod.metadata.creationTimestamp ?? '') || 0)),
  ];
}

/**
 * Rounds the logarithm of an age, so that similar ages count as equal. Otherwise the newest pods would always
 * be deleted first, and these may share a node.
 */
function magnitude(milliseconds: number): number {
  return Math.floor(Math.log2(Math.max(1, milliseconds / 1000)));
}

export function compareRanks(a: readonly number[], b: readonly number[]): number {
  const at = a.findIndex((rank, index) => rank !== b[index]);
  return at < 0 ? 0 : (a[at] as number) - (b[at] as number);
}
