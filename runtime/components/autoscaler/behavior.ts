/** Applies `spec.behavior` and the bounds of an autoscaler to a recommendation. Pure. */
import type {
  HorizontalPodAutoscalerSpec,
  HPAScalingRules,
} from '../../kubernetes/api/schemas/generated/types/api-autoscaling-v2.ts';
import { type Condition, condition, sum } from './autoscaler.ts';

/** The time is monotonic, so a clock that jumps neither ends nor prolongs a window. */
export interface Entry {
  readonly atMilliseconds: number;
  readonly replicas: number;
}

export interface History {
  readonly recommendations: readonly Entry[];
  /** The replicas that were added. A removal is negative. */
  readonly changes: readonly Entry[];
}

interface Situation {
  readonly spec: HorizontalPodAutoscalerSpec;
  readonly replicas: number;
  readonly history: History;
  readonly nowMilliseconds: number;
}

interface Step {
  readonly replicas: number;
  readonly condition: Condition;
}

const defaultDownWindowSeconds = 300;
/** The API allows no longer window or period. */
const maxWindowSeconds = 3600;

export function withEntry(
  entries: readonly Entry[],
  replicas: number,
  atMilliseconds: number,
): readonly Entry[] {
  return [...recent(entries, maxWindowSeconds, atMilliseconds), { atMilliseconds, replicas }];
}

/** Moves only as far as all recommendations within the window of that direction agree. */
export function stabilize(wanted: number, { spec, replicas, history, nowMilliseconds }: Situation): Step {
  const { scaleUp, scaleDown } = spec.behavior ?? {};
  const isUp = wanted > replicas;
  const seconds = isUp
    ? (scaleUp?.stabilizationWindowSeconds ?? 0)
    : (scaleDown?.stabilizationWindowSeconds ?? defaultDownWindowSeconds);
  const all = [
    wanted,
    ...recent(history.recommendations, seconds, nowMilliseconds).map((one) => one.replicas),
  ];
  const agreed = isUp ? Math.max(replicas, Math.min(...all)) : Math.min(replicas, Math.max(...all));
  const [reason, message] =
    agreed === wanted
      ? ['ReadyForNewScale', 'no stabilization window delays a change']
      : [
          `Scale${isUp ? 'Up' : 'Down'}Stabilized`,
          `the load must stay ${isUp ? 'high' : 'low'} for ${seconds} s`,
        ];
  return { replicas: agreed, condition: condition('AbleToScale', true, reason, message) };
}

export function limit(wanted: number, situation: Situation): Step {
  const { spec, replicas } = situation;
  const { minReplicas = 1, maxReplicas, behavior } = spec;
  const highest = behavior?.scaleUp
    ? replicas + allowedStep(behavior.scaleUp, 1, situation)
    : Math.max(2 * replicas, 4);
  const lowest = behavior?.scaleDown ? replicas - allowedStep(behavior.scaleDown, -1, situation) : 0;
  if (wanted > highest && highest < maxReplicas)
    return limited(highest, 'ScaleUpLimit', 'behavior.scaleUp allows no more replicas now');
  if (wanted < lowest && lowest > minReplicas)
    return limited(lowest, 'ScaleDownLimit', 'behavior.scaleDown allows no fewer replicas now');
  return bound(wanted, spec);
}

export function bound(wanted: number, { minReplicas = 1, maxReplicas }: HorizontalPodAutoscalerSpec): Step {
  if (wanted > maxReplicas)
    return limited(maxReplicas, 'TooManyReplicas', 'maxReplicas allows no more replicas');
  if (wanted < minReplicas)
    return limited(minReplicas, 'TooFewReplicas', 'minReplicas allows no fewer replicas');
  return {
    replicas: wanted,
    condition: condition('ScalingLimited', false, 'DesiredWithinRange', 'no limit applies'),
  };
}

/** Returns how many replicas may be added or removed now. Each policy counts from the start of its period. */
function allowedStep(
  { selectPolicy, policies = [] }: HPAScalingRules,
  direction: 1 | -1,
  { replicas, history, nowMilliseconds }: Situation,
): number {
  if (selectPolicy === 'Disabled') return 0;
  const steps = policies.map(({ type, value, periodSeconds }) => {
    const added = sum(recent(history.changes, periodSeconds, nowMilliseconds).map((one) => one.replicas));
    return (type === 'Pods' ? value : Math.ceil(((replicas - added) * value) / 100)) - direction * added;
  });
  return Math.max(0, selectPolicy === 'Min' ? Math.min(...steps) : Math.max(...steps));
}

function limited(replicas: number, reason: string, message: string): Step {
  return { replicas, condition: condition('ScalingLimited', true, reason, message) };
}

function recent(entries: readonly Entry[], seconds: number, nowMilliseconds: number): readonly Entry[] {
  return entries.filter(({ atMilliseconds }) => nowMilliseconds - atMilliseconds < seconds * 1000);
}
