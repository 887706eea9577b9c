/**
 * Builds the status of an autoscaler, and decides whether it is worth a write. Metrics differ in every round,
 * and 5,760 writes a day for each autoscaler would wear out memory cards. Pure.
 */
import { isDeepStrictEqual } from 'node:util';
import type {
  MetricSpec,
  MetricValueStatus,
  HorizontalPodAutoscalerStatus as Status,
} from '../../kubernetes/api/schemas/generated/types/api-autoscaling-v2.ts';
import { amountOf, type Condition, sourceFieldOf } from './autoscaler.ts';
import { tolerance } from './recommend.ts';

/**
 * Changes that only inform people may be written this many times in a row, then once per
 * `refillMilliseconds`.
 */
const burst = 5;
const refillMilliseconds = 300_000;
/** Small changes of metrics wait until the budget has been full for this long. */
const driftMilliseconds = 600_000;

/** Conditions of other types stay. The last condition of each type counts. */
export function withConditions(status: Status, conditions: readonly Condition[], now: string): Status {
  const all = new Map(status.conditions?.map((one) => [one.type, one]));
  for (const next of conditions) {
    const same = status.conditions?.find((one) => one.type === next.type && one.status === next.status);
    all.set(next.type, { ...next, lastTransitionTime: same?.lastTransitionTime ?? now });
  }
  return { ...status, conditions: [...all.values()] };
}

export interface StatusChange {
  readonly metrics: readonly MetricSpec[];
  readonly before: Status;
  readonly next: Status;
  /** The monotonic time from which a full `burst` is allowed again. */
  readonly fullAtMilliseconds: number;
  readonly nowMilliseconds: number;
}

/** Returns the new `fullAtMilliseconds` if the status is to be written; otherwise null. */
export function planStatusWrite(change: StatusChange): number | null {
  const { before, next, fullAtMilliseconds, nowMilliseconds } = change;
  const differs = (part: (status: Status) => unknown) => !isDeepStrictEqual(part(before), part(next));
  if (differs(essenceOf)) return Math.max(fullAtMilliseconds, nowMilliseconds);
  const spent = Math.max(fullAtMilliseconds, nowMilliseconds) + refillMilliseconds;
  if (differs((one) => one.conditions) || hasMoved(change))
    return spent - nowMilliseconds <= burst * refillMilliseconds ? spent : null;
  const isDue = nowMilliseconds - fullAtMilliseconds >= driftMilliseconds;
  return isDue && differs((one) => one.currentMetrics ?? []) ? spent : null;
}

/** The facts that programs act on: replicas and failures. */
function essenceOf({ currentReplicas, desiredReplicas, conditions, currentMetrics }: Status) {
  const failures = (conditions ?? []).filter(
    ({ type, status }) => type !== 'ScalingLimited' && status === 'False',
  );
  return [
    currentReplicas ?? 0,
    desiredReplicas,
    failures.map(({ reason }) => reason),
    (currentMetrics ?? []).map(({ type }) => type),
  ];
}

function hasMoved({ metrics, before, next }: StatusChange): boolean {
  return metrics.some((metric, index) => {
    const field = sourceFieldOf(metric);
    const shown = ({ currentMetrics }: Status) => levelOf(currentMetrics?.[index]?.[field]?.current);
    return Math.abs(shown(before) - shown(next)) > tolerance * levelOf(metric[field]?.target);
  });
}

function levelOf({ averageUtilization, averageValue, value }: MetricValueStatus = {}): number {
  return averageUtilization ?? amountOf(averageValue ?? value);
}
