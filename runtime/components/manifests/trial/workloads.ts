/** Finds out how far the workloads of a release have come. Pure. */

import type { ApiObject } from '../../../kubernetes/api/objects/object-bytes.ts';
import { numberAt } from '../../../kubernetes/api/objects/read-path.ts';
import type {
  DaemonSet,
  Deployment,
  StatefulSet,
} from '../../../kubernetes/api/schemas/generated/types/api-apps-v1.ts';
import type { ContainerStatus, Pod } from '../../../kubernetes/api/schemas/generated/types/api-core-v1.ts';
import { idOf, isReady, type Workloads } from '../../problems/application-problems.ts';
import { formatKey, parseKey } from '../object-key.ts';

export type Workload = Deployment | StatefulSet | DaemonSet;

/** Returns the subject of an object's problems, such as `Deployment shop/web`. */
export function subjectOf({ kind, metadata: { namespace, name = '' } }: ApiObject): string {
  return idOf({ kind, namespace: namespace || 'default', name });
}

export function subjectOfKey(key: string): string {
  return formatKey({ ...parseKey(key), group: '' });
}

export function workloadsBySubject({
  deployments,
  statefulSets,
  daemonSets,
}: Workloads): ReadonlyMap<string, Workload> {
  const kinds = { Deployment: deployments, StatefulSet: statefulSets, DaemonSet: daemonSets };
  return new Map(
    Object.entries<readonly Workload[]>(kinds).flatMap(([kind, all]) =>
      all.map((one) => [subjectOf({ ...one, kind } as ApiObject), one] as const),
    ),
  );
}

/** Grows when a pod is replaced, and again when the replacement is ready. */
export function progressOf(workload: Workload): number {
  const count = (name: string): number => numberAt(workload, 'status', name);
  if (count('observedGeneration') < numberAt(workload, 'metadata', 'generation')) return 0;
  const updated = count('updatedReplicas') + count('updatedNumberScheduled');
  return 2 * updated + count('readyReplicas') + count('numberReady');
}

export function containersOf({ status }: Pod): readonly ContainerStatus[] {
  return [...(status?.initContainerStatuses ?? []), ...(status?.containerStatuses ?? [])];
}

/** Whether a pod has its volumes and its address, and waits only for an image. */
export function isPulling(pod: Pod): boolean {
  const hasSandbox = pod.status?.conditions?.some(
    ({ type, status }) => type === 'PodReadyToStartContainers' && status === 'True',
  );
  const reason = containersOf(pod).find(({ ready }) => !ready)?.state?.waiting?.reason;
  return hasSandbox === true && (reason === 'ContainerCreating' || reason === 'PodInitializing');
}

/** Whether an init container runs, or a container that its startup probe still allows to start. */
export function isStarting({ status }: Pod): boolean {
  const starting = (status?.containerStatuses ?? []).filter(({ started }) => started === false);
  return [...(status?.initContainerStatuses ?? []), ...starting].some(
    ({ state, ready, restartCount = 0 }) => state?.running && !ready && restartCount < 2,
  );
}

/**
 * Returns the pods that keep a StatefulSet from its template: it never replaces a pod that is not ready
 * (kubernetes/kubernetes issue 67250), and nobody is at the site to delete the pod.
 */
export function stuckPods(set: StatefulSet, pods: readonly Pod[]): readonly Pod[] {
  const { metadata, spec, status } = set;
  if (spec?.updateStrategy?.type === 'OnDelete' || status?.observedGeneration !== metadata?.generation)
    return [];
  const first = (spec?.ordinals?.start ?? 0) + (spec?.updateStrategy?.rollingUpdate?.partition ?? 0);
  const isOutdated = (pod: Pod): boolean =>
    pod.metadata?.labels?.['controller-revision-hash'] !== status?.updateRevision;
  // While the template's own pods fail, it must not take further ones.
  if (pods.some((pod) => !isOutdated(pod) && !isReady(pod))) return [];
  return pods.filter(
    (pod) =>
      isOutdated(pod) &&
      !isReady(pod) &&
      !pod.metadata?.deletionTimestamp &&
      Number(/\d+$/.exec(pod.metadata?.name ?? '')?.[0]) >= first,
  );
}
