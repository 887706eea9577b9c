/** The use of processor and memory, for metrics-server and for Trivet's own `metrics.k8s.io`. Pure. */
import { gauge } from '../../apiserver/metrics/metric-page.ts';
import type { Metric, Sample } from '../../apiserver/metrics/metric-types.ts';
import type { NodeUsage, Usage } from '../metrics-api/usage.ts';
import { seriesOf } from './series.ts';
import type { MeasuredGroup, MeasuredPod, Snapshot } from './snapshot.ts';

/**
 * The page `/metrics/resource`. Its timestamps keep the rates of metrics-server right if a page is reused.
 */
export function resourceMetrics({ node, pods, timeMilliseconds }: Snapshot): readonly Metric[] {
  const metricsOf = (prefix: string, rows: readonly (MeasuredGroup & Pick<Sample, 'labels'>)[]) => {
    const metric = seriesOf(
      prefix,
      rows.map((row) => ({ ...row, timeMilliseconds })),
    );
    return [
      metric('cpu_usage_seconds_total', 'CPU time used.', (row) => row.cpuNanoseconds / 1e9),
      metric('memory_working_set_bytes', 'Memory in use.', (row) => row.memory.workingSetBytes),
      metric('swap_usage_bytes', 'Swap space in use.', (row) => row.memory.swapBytes),
    ];
  };
  const containers = pods.flatMap((pod) =>
    pod.containers.map((one) => ({ ...one, labels: { container: one.name, ...podLabels(pod) } })),
  );
  const ofPods = pods.map((pod) => ({ ...pod, labels: podLabels(pod) }));
  return [
    ...metricsOf('container', containers),
    seriesOf('container', containers)(
      'start_time_seconds',
      'Start, since 1970.',
      (row) => row.startedMs / 1000,
    ),
    ...metricsOf('node', node ? [{ ...node, labels: {} }] : []),
    ...metricsOf('pod', ofPods),
    gauge('resource_scrape_error', '1 if the cgroups cannot be read.', Number(node === null)),
  ];
}

export function podLabels({ pod: { metadata } }: MeasuredPod) {
  return { namespace: metadata?.namespace ?? '', pod: metadata?.name ?? '' };
}

/** The page `/stats/usage`. A pod is left out until all its running containers have a rate. */
export function nodeUsage({ node, pods, rates, timeMilliseconds }: Snapshot): NodeUsage {
  const usageOf = ({ group, memory }: MeasuredGroup): Usage | null => {
    const rate = rates.get(group);
    return rate ? { ...rate, memoryBytes: memory.workingSetBytes } : null;
  };
  const entries = pods.flatMap(({ pod, containers }) => {
    const known = containers.flatMap((one) => {
      const usage = usageOf(one);
      return usage ? { name: one.name, ...usage } : [];
    });
    return known.length > 0 && known.length === containers.length ? [[pod.metadata?.uid, known]] : [];
  });
  return { timeMilliseconds, node: node && usageOf(node), pods: Object.fromEntries(entries) };
}
