/**
 * Computes the replicas that one metric asks for. (pkg/controller/podautoscaler/replica_calculator.go) Pure.
 */
import { nanosOf } from '../../kubernetes/api/quantities.ts';
import type {
  HorizontalPodAutoscalerSpec,
  MetricSpec,
  MetricTarget,
  MetricValueStatus,
} from '../../kubernetes/api/schemas/generated/types/api-autoscaling-v2.ts';
import type { Pod } from '../../kubernetes/api/schemas/generated/types/api-core-v1.ts';
import { isSidecar } from '../../kubernetes/node/plan/observed.ts';
import {
  amountOf,
  type Failure,
  failure,
  type PodSample,
  quantityOf,
  type Reading,
  sourceFieldOf,
  sum,
} from './autoscaler.ts';

export interface Workload {
  /** The autoscaler's specification. */
  readonly spec?: Pick<HorizontalPodAutoscalerSpec, 'behavior'>;
  /** `spec.replicas` of the scale. */
  readonly replicas: number;
  /** `status.replicas` of the scale. */
  readonly existing: number;
  readonly pods: readonly Pod[];
  /** Milliseconds since 1970. */
  readonly wallMilliseconds: number;
}

export type Recommendation =
  { readonly kind: 'replicas'; readonly replicas: number; readonly current: MetricValueStatus } | Failure;

/** A metric within this fraction of its target changes nothing, unless the autoscaler sets its own. */
export const tolerance = 0.1;
/** For this long after its start, a pod's processor time counts only since the pod became ready. */
const startUpMilliseconds = 300_000;
/** A pod that has been unready since this soon after its start has never been ready. */
const firstReadinessMilliseconds = 30_000;
/** A pod's start that lies further in the future shows that the clock was set back. */
const maxSkewMilliseconds = 60_000;

export function recommend(metric: MetricSpec, reading: Reading, workload: Workload): Recommendation {
  if (reading.kind === 'failed') return reading;
  const target = metric[sourceFieldOf(metric)]?.target ?? { type: '' };
  if (reading.kind === 'total') return forTotal(reading.value, target, workload);
  const pods = workload.pods.filter(
    ({ metadata, status }) => !metadata?.deletionTimestamp && status?.phase !== 'Failed',
  );
  if (pods.length === 0) return failure('the target has no pods');
  const isPercent = target.averageValue === undefined;
  const goal = isPercent ? (target.averageUtilization ?? 0) : amountOf(target.averageValue);
  if (goal <= 0) return failure('set target.averageUtilization or target.averageValue');
  const shares: Share[] = [];
  for (const pod of pods) {
    const weight = isPercent ? requestOf(pod, metric) : 1;
    if (typeof weight !== 'number') return weight;
    const sample = reading.samples.get(pod.metadata?.name ?? '');
    shares.push({
      weight,
      value: sample?.value ?? 0,
      state: stateOf(pod, sample, workload.wallMilliseconds),
    });
  }
  return forPods(shares, { goal, isPercent }, workload);
}

function forTotal(
  value: number,
  target: MetricTarget,
  { replicas, existing, pods, spec }: Workload,
): Recommendation {
  const isAverage = target.value === undefined || (target.type === 'AverageValue' && !!target.averageValue);
  const ratio = value / amountOf(isAverage ? target.averageValue : target.value);
  if (!Number.isFinite(ratio)) return failure('set target.value or target.averageValue');
  if (isAverage) {
    const current = { averageValue: quantityOf(Math.ceil(value / Math.max(1, existing))) };
    return {
      kind: 'replicas',
      replicas: isTolerated(ratio / replicas, spec) ? replicas : Math.ceil(ratio),
      current,
    };
  }
  const current = { value: quantityOf(value) };
  if (isTolerated(ratio, spec)) return { kind: 'replicas', replicas, current };
  if (pods.length === 0) return failure('the target has no pods');
  const ready = pods.filter((pod) => pod.status?.phase === 'Running' && readinessOf(pod)?.status === 'True');
  return { kind: 'replicas', replicas: towards(ratio, ready.length, replicas), current };
}

interface Share {
  readonly state: 'measured' | 'starting' | 'missing';
  readonly value: number;
  /** The pod's request if the target is a percentage; otherwise 1. */
  readonly weight: number;
}

function forPods(
  shares: readonly Share[],
  { goal, isPercent }: { readonly goal: number; readonly isPercent: boolean },
  { replicas, spec }: Workload,
): Recommendation {
  const unit = isPercent ? 100 : 1;
  const valueOfAll = (all: readonly Share[]) => sum(all.map(({ value }) => value));
  const levelOf = (all: readonly Share[]) =>
    Math.floor((unit * valueOfAll(all)) / sum(all.map(({ weight }) => weight)));
  const { measured = [], starting = [], missing = [] } = Object.groupBy(shares, ({ state }) => state);
  if (measured.length === 0) return failure('no ready pod has been measured yet');
  const level = levelOf(measured);
  if (!Number.isFinite(level)) return failure('the pods request 0: set resources.requests');
  // Assume for the other pods whatever speaks against a change: idle before scaling up, busy before scaling
  // down.
  const assumed =
    level > goal
      ? [...starting, ...missing].map((one) => ({ ...one, value: 0 }))
      : missing.map((one) => ({ ...one, value: one.weight * Math.max(1, goal / unit) }));
  const ratio = levelOf([...measured, ...assumed]) / goal;
  const isUnsure = isTolerated(ratio, spec) || Math.sign(ratio - 1) !== Math.sign(level - goal);
  const averageValue = quantityOf(valueOfAll(measured) / measured.length);
  return {
    kind: 'replicas',
    replicas: isUnsure ? replicas : towards(ratio, measured.length + assumed.length, replicas),
    current: { averageValue, ...(isPercent && { averageUtilization: Math.min(level, 2 ** 31 - 1) }) },
  };
}

/**
 * During a rollout, the pods differ from the replicas. A high load must still not remove replicas, nor a low
 * one add any.
 */
function towards(ratio: number, pods: number, replicas: number): number {
  return (ratio > 1 ? Math.max : Math.min)(replicas, Math.ceil(ratio * pods));
}

function isTolerated(ratio: number, spec: Workload['spec']): boolean {
  const own = spec?.behavior?.[ratio > 1 ? 'scaleUp' : 'scaleDown']?.tolerance;
  const allowed = own === undefined ? tolerance : Number(nanosOf(own)) / 1e9;
  return ratio >= 1 - allowed && ratio <= 1 + allowed;
}

function requestOf({ metadata, spec }: Pod, { resource, containerResource }: MetricSpec): number | Failure {
  const name = (resource ?? containerResource)?.name ?? '';
  const ofPod = containerResource ? undefined : spec?.resources?.requests?.[name];
  if (ofPod !== undefined) return amountOf(ofPod);
  const all = [...(spec?.containers ?? []), ...(spec?.initContainers ?? []).filter(isSidecar)];
  const counted = all.filter((one) => !containerResource || one.name === containerResource.container);
  const lacking = counted.find(({ resources }) => resources?.requests?.[name] === undefined);
  if (lacking === undefined)
    return sum(counted.map(({ resources }) => amountOf(resources?.requests?.[name])));
  return failure(
    `set resources.requests.${name} in the container ${lacking.name}, which the pod ${metadata?.name} lacks`,
  );
}

function stateOf(pod: Pod, sample: PodSample | undefined, wallMilliseconds: number): Share['state'] {
  if (pod.status?.phase === 'Pending') return 'starting';
  if (sample === undefined) return 'missing';
  if (sample.sinceMilliseconds === undefined) return 'measured';
  const readiness = readinessOf(pod);
  if (readiness === undefined || !pod.status?.startTime) return 'starting';
  const started = Date.parse(pod.status.startTime);
  const changed = Date.parse(readiness.lastTransitionTime ?? '');
  const age = wallMilliseconds - started;
  const isStarting =
    age > -maxSkewMilliseconds && age < startUpMilliseconds
      ? readiness.status === 'False' || sample.sinceMilliseconds < changed
      : readiness.status === 'False' && changed - started < firstReadinessMilliseconds;
  return isStarting ? 'starting' : 'measured';
}

function readinessOf({ status }: Pod) {
  return status?.conditions?.find(({ type }) => type === 'Ready');
}
