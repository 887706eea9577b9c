/** Finds out how far the workloads of a release have come. Pure. */

import { isDeepStrictEqual } from 'node:util';
import type { ApiObject } from '../../../kubernetes/api/objects/object-bytes.ts';
import { objectAt } from '../../../kubernetes/api/objects/read-path.ts';
import type {
  DaemonSet,
  DaemonSetStatus,
  Deployment,
  StatefulSet,
  StatefulSetStatus,
} from '../../../kubernetes/api/schemas/generated/types/api-apps-v1.ts';
import type { Job } from '../../../kubernetes/api/schemas/generated/types/api-batch-v1.ts';
import type { ContainerStatus, Pod } from '../../../kubernetes/api/schemas/generated/types/api-core-v1.ts';
import { idOf, isReady, ownerOf, type Workloads } from '../../problems/application-problems.ts';
import { cannotStart } from '../../problems/explain-pod.ts';
import { formatKey, parseKey } from './object-key.ts';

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
  const { isObserved, updated, ready } = countsOf(workload);
  return isObserved ? 2 * updated + ready : 0;
}

/** A DaemonSet has other names for its numbers of pods. */
function countsOf({ metadata, spec, status }: Workload) {
  const counts = (status ?? {}) as Partial<StatefulSetStatus & DaemonSetStatus>;
  return {
    isObserved: (counts.observedGeneration ?? 0) >= (metadata?.generation ?? 0),
    wanted: (spec as Deployment['spec'])?.replicas ?? counts.desiredNumberScheduled ?? 0,
    updated: counts.updatedReplicas ?? counts.updatedNumberScheduled ?? 0,
    ready: counts.readyReplicas ?? counts.numberReady ?? 0,
  };
}

/** Returns the subjects of the workloads that get other pods. */
export function changedWorkloads(
  before: readonly ApiObject[],
  after: readonly ApiObject[],
): readonly string[] {
  const templateOf = (one: ApiObject) => objectAt(one, 'spec', 'template');
  const earlier = new Map(before.map((one) => [subjectOf(one), templateOf(one)]));
  return after
    .filter(
      (one) =>
        one.apiVersion === 'apps/v1' && !isDeepStrictEqual(templateOf(one), earlier.get(subjectOf(one))),
    )
    .map(subjectOf);
}

/** Whether no pod of the newest template is ready. Old pods count while a set keeps them all. */
export function isUnproven(kind: string, workload: Workload, pods: readonly Pod[]): boolean {
  const counts = countsOf(workload);
  const { spec, status } = workload as Deployment;
  if (counts.wanted === 0 || spec?.paused) return false;
  if (!counts.isObserved) return true;
  if (kind === 'Deployment') return counts.ready <= (status?.replicas ?? 0) - counts.updated;
  const ready = pods.filter(isReady);
  if (counts.updated === 0) return ready.length === 0;
  const labelOf = (pod: Pod, name: string): string => pod.metadata?.labels?.[name] ?? '';
  const revision = (workload as StatefulSet).status?.updateRevision ?? '';
  if (kind === 'StatefulSet')
    return !ready.some((pod) => labelOf(pod, 'controller-revision-hash') === revision);
  const newestIn = (some: readonly Pod[]) =>
    Math.max(...some.map((pod) => Number(labelOf(pod, 'pod-template-generation'))));
  return newestIn(ready) < newestIn(pods);
}

/** Returns the runs of these CronJobs that cannot start, and whose template has been replaced since. */
export function stuckJobs(
  { cronJobs, jobs = [] }: Workloads,
  subjects: ReadonlySet<string>,
  podsOf: ReadonlyMap<string, readonly Pod[]>,
): readonly Job[] {
  const named = (kind: string, { metadata }: Pick<Job, 'metadata'>) =>
    subjectOf({ kind, metadata } as ApiObject);
  const templates = new Map(
    cronJobs.map((one) => [named('CronJob', one), one.spec?.jobTemplate.spec?.template.spec]),
  );
  return jobs.filter((job) => {
    const owner = idOf(ownerOf(job));
    const isStuck =
      subjects.has(owner) && templates.has(owner) && podsOf.get(named('Job', job))?.every(cannotStart);
    return isStuck && !isDeepStrictEqual(job.spec?.template.spec, templates.get(owner));
  });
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
