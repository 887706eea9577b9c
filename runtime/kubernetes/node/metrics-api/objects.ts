/**
 * The objects NodeMetrics and PodMetrics, and their tables. (k8s.io/metrics/pkg/apis/metrics/v1beta1) Pure.
 */
import { timeOf } from '../../../base/clock.ts';
import type { ApiObject } from '../../api/objects/object-bytes.ts';
import { sumInNanos, writeQuantity } from '../../api/quantities.ts';
import type { NodeMetrics, PodMetrics } from '../../api/schemas/generated/types/metrics-v1beta1.ts';
import { column, name, printer, text } from '../../apiserver/tables/printer.ts';
import type { NodeUsage, Usage } from './usage.ts';

/** Returns null if the node has not measured the object. */
type Describe = (object: ApiObject, report: NodeUsage) => ApiObject | null;

export const metricsVersion = 'metrics.k8s.io/v1beta1';

export const describeNode: Describe = (node, report) =>
  report.node && { ...headOf('NodeMetrics', node, report, [report.node]), usage: quantitiesOf(report.node) };

export const describePod: Describe = (pod, report) => {
  const all = report.pods[pod.metadata.uid ?? ''];
  if (all === undefined) return null;
  const containers = all.map((one) => ({ name: one.name, usage: quantitiesOf(one) }));
  return { ...headOf('PodMetrics', pod, report, all), containers };
};

export const metricsPrinter = printer([
  name,
  column('cpu', (object) => writeQuantity(totalOf(object, 'cpu')), { format: 'quantity' }),
  column('memory', (object) => `${totalOf(object, 'memory') / 10n ** 9n / 1024n}Ki`, { format: 'quantity' }),
  text('Window', 'window'),
]);

function headOf(
  kind: string,
  { metadata }: ApiObject,
  report: NodeUsage,
  parts: readonly Usage[],
): ApiObject {
  const { name = '', namespace, labels } = metadata;
  const timestamp = timeOf(report.timeMilliseconds);
  return {
    kind,
    apiVersion: metricsVersion,
    metadata: {
      name,
      ...(namespace && { namespace }),
      creationTimestamp: timestamp,
      ...(labels && { labels }),
    },
    timestamp,
    window: `${Math.min(...parts.map((one) => one.windowMilliseconds)) / 1000}s`,
  };
}

/** Always in these units, because some clients know no others. */
function quantitiesOf({ nanocores, memoryBytes }: Usage) {
  return { cpu: nanocores === 0 ? '0' : `${nanocores}n`, memory: `${Math.round(memoryBytes / 1024)}Ki` };
}

function totalOf(object: unknown, resource: string): bigint {
  const { usage, containers = [] } = object as Partial<NodeMetrics> & Pick<Partial<PodMetrics>, 'containers'>;
  return sumInNanos([{ usage }, ...containers].map((one) => one.usage?.[resource] ?? ''));
}
