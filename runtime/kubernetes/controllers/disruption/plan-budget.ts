/**
 * Computes how many pods of a disruption budget may be evicted now. (pkg/controller/disruption) Pure.
 */

import { timeOf } from '../../../base/clock.ts';
import type { ApiObject, ObjectLike } from '../../api/objects/object-bytes.ts';
import { isDeleted } from '../../api/objects/object-state.ts';
import type {
  PodDisruptionBudget,
  PodDisruptionBudgetSpec,
  PodDisruptionBudgetStatus,
} from '../../api/schemas/generated/types/api-policy-v1.ts';
import { isActive, isReady } from '../../client/machinery/pod-state.ts';
import { resources } from '../../client/object-ref.ts';
import { statusChange, type Write } from '../../client/writes.ts';
import { type Amount, amountOf } from '../workloads/amounts.ts';

export interface ObservedBudget {
  /** null if it was deleted */
  readonly budget: ObjectLike<PodDisruptionBudget> | null;
  /** The pods that the budget selects. */
  readonly pods: readonly ApiObject[];
  /** The sum of the replicas that the pods' controllers want, or why it is unknown. */
  readonly scale: number | string;
  readonly nowMilliseconds: number;
}

/** An evicted pod counts as lost for this long, even if its deletion is not visible yet. */
export const evictionMilliseconds = 120_000;

export function planBudget(observed: ObservedBudget): readonly Write[] {
  const { budget } = observed;
  if (budget === null || isDeleted(budget)) return [];
  return statusChange(resources.podDisruptionBudgets, budget, statusOf({ ...observed, budget }));
}

function statusOf(observed: ObservedBudget & { readonly budget: ApiObject }): PodDisruptionBudgetStatus {
  const { budget, pods, scale, nowMilliseconds } = observed;
  const { metadata, spec, status } = budget;
  const disruptedPods = evictedOf(status?.disruptedPods, pods, nowMilliseconds);
  const healthy = pods.filter(
    (pod) => isActive(pod) && isReady(pod) && disruptedPods[pod.metadata.name ?? ''] === undefined,
  ).length;
  const needed = neededOf(spec ?? {}, pods.length, scale);
  const allowed = typeof needed === 'string' ? 0 : Math.max(0, healthy - needed.healthy);
  const isAllowed = typeof needed !== 'string' && needed.expected > 0 && allowed > 0;
  const condition =
    typeof needed === 'string'
      ? { status: 'False', reason: 'SyncFailed', message: needed }
      : {
          status: isAllowed ? 'True' : 'False',
          reason: isAllowed ? 'SufficientPods' : 'InsufficientPods',
          message: '',
        };
  return {
    observedGeneration: metadata?.generation,
    ...(Object.keys(disruptedPods).length === 0 ? {} : { disruptedPods }),
    disruptionsAllowed: isAllowed ? allowed : 0,
    currentHealthy: healthy,
    desiredHealthy: typeof needed === 'string' ? (status?.desiredHealthy ?? 0) : needed.healthy,
    expectedPods: typeof needed === 'string' ? (status?.expectedPods ?? 0) : needed.expected,
    conditions: withCondition(status?.conditions, condition, metadata?.generation, nowMilliseconds),
  };
}

interface Needed {
  readonly expected: number;
  readonly healthy: number;
}

/** Returns the expected number of pods, and how many must be healthy. If these are unknown, returns why. */
function neededOf(
  { minAvailable, maxUnavailable }: Partial<PodDisruptionBudgetSpec>,
  podCount: number,
  scale: number | string,
): Needed | string {
  const [least, most] = [minAvailable as Amount, maxUnavailable as Amount];
  if (typeof least === 'number') return { expected: podCount, healthy: least };
  if (typeof scale === 'string') return scale;
  if (most !== undefined && most !== null)
    return { expected: scale, healthy: Math.max(0, scale - amountOf(most, scale, Math.ceil)) };
  return { expected: scale, healthy: amountOf(least, scale, Math.ceil) };
}

type Evicted = Readonly<Record<string, string>>;

/**
 * The pods that were evicted a short time ago, and still exist. The API server adds a pod to this list in the
 * budget's status when it allows the pod to be evicted.
 */
function evictedOf(
  before: Evicted | undefined,
  pods: readonly ApiObject[],
  nowMilliseconds: number,
): Evicted {
  const existing = new Map(pods.map((pod) => [pod.metadata.name ?? '', pod]));
  const kept = Object.entries(before ?? {}).filter(([name, time]) => {
    const pod = existing.get(name);
    return pod !== undefined && !isDeleted(pod) && Date.parse(time) + evictionMilliseconds > nowMilliseconds;
  });
  return Object.fromEntries(kept);
}

type Conditions = PodDisruptionBudgetStatus['conditions'];

function withCondition(
  before: Conditions,
  wanted: { readonly status: string; readonly reason: string; readonly message: string },
  observedGeneration: number | bigint | undefined,
  nowMilliseconds: number,
): Conditions {
  const type = 'DisruptionAllowed';
  const known = before?.find((one) => one.type === type);
  const lastTransitionTime =
    known?.status === wanted.status ? known.lastTransitionTime : timeOf(nowMilliseconds);
  const condition = { type, ...wanted, observedGeneration, lastTransitionTime };
  return [...(before ?? []).filter((one) => one !== known), condition as NonNullable<Conditions>[number]];
}
