/** The agent's own pages of metrics. Components add theirs with `RunningComponent.metrics`. */
import type { MetricPage } from '../../kubernetes/apiserver/metrics/metric-page.ts';
import type { NodeComponents } from './node-components.ts';

export function openMetricPages(components: NodeComponents): (name: string) => readonly MetricPage[] {
  return (name) => components.runner.metricPages(name);
}
