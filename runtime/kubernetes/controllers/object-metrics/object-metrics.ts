/**
 * Describes the API's objects as kube-state-metrics does. The objects are listed for each request, so that
 * nothing stays in memory.
 */
import type { ApiObject } from '../../api/objects/object-bytes.ts';
import { counter, gauge } from '../../apiserver/metrics/metric-page.ts';
import type { Metric, Sample } from '../../apiserver/metrics/metric-types.ts';
import type { ApiClient } from '../../client/api-client.ts';
import { clusterSeries } from './cluster-series.ts';
import { podSeries } from './pod-series.ts';
import { type MeasuredKind, type Row, type Series, secondsOf } from './series.ts';
import { workloadSeries } from './workload-series.ts';

/** Other work gets a turn after this many objects. */
const pageSize = 100;

/** Rejects if a list fails, because a part of the series would look like deleted objects. */
export async function objectMetrics(client: Pick<ApiClient, 'list'>): Promise<readonly Metric[]> {
  const metrics: Metric[] = [];
  for (const kind of [podSeries, ...workloadSeries, ...clusterSeries]) {
    const byName = new Map<string, Sample[]>();
    let next = '';
    do {
      const page = await client.list({ ...kind.of, namespace: '' }, { limit: pageSize, continue: next });
      for (const object of page.items) addSamples(byName, kind, object);
      next = page.continue;
    } while (next !== '');
    for (const [end, samples] of byName) {
      const help = `For each ${kind.name}: ${end.replaceAll('_', ' ') || 'amounts'}.`;
      metrics.push(
        (end.endsWith('_total') ? counter : gauge)(`kube_${kind.name}${end && `_${end}`}`, help, samples),
      );
    }
  }
  return metrics;
}

function addSamples(byName: Map<string, Sample[]>, kind: MeasuredKind, object: ApiObject): void {
  const { namespace, name, uid, creationTimestamp } = object.metadata;
  // Prometheus itself uses the label `job`.
  const own = {
    namespace,
    [kind.name === 'job' ? 'job_name' : kind.name]: name,
    ...(kind === podSeries && { uid }),
  };
  const series: Series = { created: secondsOf(creationTimestamp), ...kind.seriesOf(object as never) };
  for (const [end, given] of Object.entries(series)) {
    const samples = byName.get(end) ?? [];
    byName.set(end, samples);
    const rows: readonly Row[] = typeof given === 'object' ? given : [[{}, given]];
    for (const [more, value] of rows) {
      if (value === undefined) continue;
      const labels: Record<string, string> = {};
      for (const [key, text] of Object.entries({ ...own, ...more }))
        if (text !== undefined) labels[key] = String(text);
      samples.push({ labels, value: Number(value) });
    }
  }
}
