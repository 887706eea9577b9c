/** Decides how many replicas the target of an autoscaler gets now. (pkg/controller/podautoscaler) Pure. */
import type {
  HorizontalPodAutoscalerSpec,
  MetricSpec,
  MetricStatus,
} from '../../kubernetes/api/schemas/generated/types/api-autoscaling-v2.ts';
import { type Condition, condition, type Reading, sourceFieldOf } from './autoscaler.ts';
import { bound, type History, limit, stabilize, withEntry } from './behavior.ts';
import { type Recommendation, recommend, type Workload } from './recommend.ts';

export interface ObservedScale extends Workload {
  readonly spec: HorizontalPodAutoscalerSpec;
  readonly hasSelector: boolean;
  /** The names of other autoscalers that select some of these pods. */
  readonly rivals: readonly string[];
  readonly readings: readonly { readonly metric: MetricSpec; readonly reading: Reading }[];
  readonly history: History;
  /** Monotonic. */
  readonly nowMilliseconds: number;
}

export interface ScalePlan {
  readonly replicas: number;
  /** The reason for a change of the replicas. */
  readonly cause: string;
  readonly conditions: readonly Condition[];
  readonly metrics: readonly MetricStatus[];
  /** Also has the metrics that have failed while others were enough to decide. */
  readonly problems: readonly Condition[];
  readonly recommendations: History['recommendations'];
}

const gotScale = condition('AbleToScale', true, 'SucceededGetScale', 'the replicas of the target are known');

export function planScale(observed: ObservedScale): ScalePlan {
  const { spec, replicas, hasSelector, rivals } = observed;
  if (replicas === 0) {
    const paused = inactive('ScalingDisabled', 'the target has 0 replicas: scale it to 1 to resume');
    return { ...hold(observed, [paused]), problems: [] };
  }
  if (rivals.length > 0) {
    const message = `the autoscaler ${rivals.join(', ')} selects the same pods: delete all but one`;
    return hold(observed, [inactive('AmbiguousSelector', message)]);
  }
  const bounded = bound(replicas, spec);
  if (bounded.replicas !== replicas) {
    const conditions = [gotScale, bounded.condition];
    return {
      ...hold(observed, []),
      replicas: bounded.replicas,
      cause: bounded.condition.message,
      conditions,
    };
  }
  if (hasSelector) return planFromMetrics(observed);
  const message = "the target's scale has no valid selector: a custom resource needs labelSelectorPath";
  return hold(observed, [inactive('InvalidSelector', message)]);
}

function planFromMetrics(observed: ObservedScale): ScalePlan {
  const { replicas, readings, history, nowMilliseconds } = observed;
  const results = readings.map(({ metric, reading }) => ({
    metric,
    ...recommend(metric, reading, observed),
  }));
  const metrics = results.map((one) => statusOf(one.metric, one));
  const problems = results
    .filter((one) => one.kind === 'failed')
    .map(({ metric, message }) => inactive(`FailedGet${metric.type}Metric`, `${nameOf(metric)}: ${message}`));
  const [highest] = results.filter((one) => one.kind === 'replicas').sort((a, b) => b.replicas - a.replicas);
  // A metric that has failed might need the replicas, so only adding is safe.
  if (highest === undefined || (problems.length > 0 && highest.replicas < replicas))
    return { ...hold(observed, problems), metrics };
  // A new leader knows no history. Starting with the current replicas makes it wait for a full window.
  const before =
    history.recommendations.length > 0 ? history.recommendations : withEntry([], replicas, nowMilliseconds);
  const stable = stabilize(highest.replicas, {
    ...observed,
    history: { ...history, recommendations: before },
  });
  const allowed = limit(stable.replicas, observed);
  const name = nameOf(highest.metric);
  const active = condition('ScalingActive', true, 'ValidMetricFound', `the replicas follow ${name}`);
  return {
    replicas: allowed.replicas,
    cause:
      allowed.replicas > replicas ? `${name} is above its target` : 'all metrics are below their targets',
    conditions: [stable.condition, active, allowed.condition],
    metrics,
    problems,
    recommendations: withEntry(before, highest.replicas, nowMilliseconds),
  };
}

function hold({ replicas, history }: ObservedScale, problems: readonly Condition[]): ScalePlan {
  const conditions = [gotScale, ...problems.slice(0, 1)];
  return { replicas, cause: '', conditions, metrics: [], problems, recommendations: history.recommendations };
}

function inactive(reason: string, message: string): Condition {
  return condition('ScalingActive', false, reason, message);
}

/**
 * A failed metric keeps an empty entry, because kubectl pairs the entries with `spec.metrics` by position.
 */
function statusOf(metric: MetricSpec, result: Recommendation): MetricStatus {
  if (result.kind === 'failed') return { type: '' };
  const field = sourceFieldOf(metric);
  const { target: _, ...identity } = metric[field] ?? {};
  return { type: metric.type, [field]: { ...identity, current: result.current } };
}

function nameOf({ resource, containerResource, pods, object, external }: MetricSpec): string {
  if (containerResource) return `${containerResource.name} of the container ${containerResource.container}`;
  return resource?.name ?? `the metric ${(pods ?? object ?? external)?.metric.name}`;
}
