/** Describes the pods of a job: how they are made, and how they ended. (pkg/controller/job) Pure. */
import type { ApiObject, ObjectLike, PodObject } from '../../api/objects/object-bytes.ts';
import { isDeleted } from '../../api/objects/object-state.ts';
import type { Job, JobSpec } from '../../api/schemas/generated/types/api-batch-v1.ts';
import type { Container, PodSpec } from '../../api/schemas/generated/types/api-core-v1.ts';
import { notReadySinceMilliseconds } from '../../client/machinery/pod-state.ts';
import { podOf } from '../workloads/make-pods.ts';

/** Keeps a pod until the job has counted it, even if somebody deletes the pod. */
export const trackingFinalizer = 'batch.kubernetes.io/job-tracking';
/** The key of the annotation and of the label that hold a pod's index in an indexed job. */
const indexKey = 'batch.kubernetes.io/job-completion-index';
/** How often a pod with this index has failed before. */
const failureCountKey = 'batch.kubernetes.io/job-index-failure-count';
const indexVariable = 'JOB_COMPLETION_INDEX';

export function isTracked({ metadata }: ApiObject): boolean {
  return (metadata.finalizers ?? []).includes(trackingFinalizer);
}

/** The index of a pod of an indexed job. Null if the pod has no index. */
export function indexOf(pod: PodObject): number | null {
  const text = pod.metadata.annotations?.[indexKey] ?? '';
  return /^\d{1,9}$/.test(text) ? Number(text) : null;
}

export function failuresBefore(pod: PodObject): number {
  return Number(pod.metadata.annotations?.[failureCountKey] ?? '') || 0;
}

export function hasSucceeded(pod: PodObject): boolean {
  return pod.status?.phase === 'Succeeded';
}

/**
 * Whether the pod counts as failed. That includes a deleted pod, because it may never reach the phase
 * `Failed`, for example if its node is lost. With `podReplacementPolicy: Failed`, only the phase counts.
 */
export function hasFailed(pod: PodObject, { podReplacementPolicy }: Partial<JobSpec>): boolean {
  if (pod.status?.phase === 'Failed') return true;
  if (podReplacementPolicy === 'Failed') return false;
  return isDeleted(pod) && !hasSucceeded(pod);
}

/**
 * When the pod ended, in milliseconds since 1970. The container statuses may have no time, for example if the
 * node refused to run the pod. The fallbacks are then, in this order: when the pod stopped being ready, when
 * it was deleted, and when it was created.
 */
export function endedAtMilliseconds(pod: PodObject): number {
  const statuses = pod.status?.containerStatuses ?? [];
  const ends = statuses.map(({ state }) => Date.parse(state?.terminated?.finishedAt ?? ''));
  const known = ends.filter((end) => !Number.isNaN(end));
  if (known.length > 0 && known.length === statuses.length) return Math.max(...known);
  const { deletionTimestamp, creationTimestamp = '' } = pod.metadata;
  return notReadySinceMilliseconds(pod) ?? (Date.parse(deletionTimestamp ?? creationTimestamp) || 0);
}

/** The sum of the restarts of all containers, for pods that restart containers by themselves. */
export function restartsOf(pod: PodObject): number {
  const statuses = [...(pod.status?.initContainerStatuses ?? []), ...(pod.status?.containerStatuses ?? [])];
  return statuses.reduce((sum, status) => sum + status.restartCount, 0);
}

/** @param index null for a job whose pods have no index */
export function jobPod(job: ObjectLike<Job>, index: number | null, failures: number): ApiObject {
  const { template = {}, backoffLimitPerIndex } = job.spec ?? {};
  const pod = podOf(job, template);
  const { annotations = {}, labels = {} } = pod.metadata;
  const finalizers = pod.metadata.finalizers ?? [];
  const tracked = { ...pod.metadata, finalizers: [...finalizers, trackingFinalizer] };
  if (index === null) return { ...pod, metadata: tracked };
  const { name = '' } = job.metadata;
  const hasLimit = (backoffLimitPerIndex ?? null) !== null;
  return {
    ...pod,
    metadata: {
      ...tracked,
      generateName: `${name}-${index}-`,
      labels: { ...labels, [indexKey]: String(index) },
      annotations: {
        ...annotations,
        [indexKey]: String(index),
        ...(hasLimit ? { [failureCountKey]: String(failures) } : {}),
      },
    },
    spec: withIndex(template.spec ?? ({} as PodSpec), `${name}-${index}`),
  };
}

function withIndex(spec: PodSpec, hostname: string): PodSpec {
  const fieldRef = { fieldPath: `metadata.labels['${indexKey}']` };
  const variable = { name: indexVariable, valueFrom: { fieldRef } };
  const add = (container: Container): Container => {
    const env = container.env ?? [];
    return env.some(({ name }) => name === indexVariable)
      ? container
      : { ...container, env: [...env, variable] };
  };
  return {
    ...spec,
    hostname: hostname.slice(0, 63).replace(/[-.]+$/, ''),
    containers: (spec.containers ?? []).map(add),
    ...(spec.initContainers === undefined ? {} : { initContainers: spec.initContainers?.map(add) }),
  };
}
