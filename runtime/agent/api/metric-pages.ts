/** The agent's own pages of metrics. Components add theirs with `RunningComponent.metrics`. */
import { etcdMetrics } from '../../kubernetes/apiserver/metrics/etcd-metrics.ts';
import type { MetricPage } from '../../kubernetes/apiserver/metrics/metric-page.ts';
import type { Metric } from '../../kubernetes/apiserver/metrics/metric-types.ts';
import { processUse } from '../../kubernetes/apiserver/metrics/process-use.ts';
import { clientMetrics } from '../../kubernetes/client/client-metrics.ts';
import { clientAs, masterUser } from '../../kubernetes/client/open-context.ts';
import { proxyMetrics } from '../../kubernetes/network/services/proxy-metrics.ts';
import type { NodeComponents } from './node-components.ts';

/** @param queues the metrics of the controllers' work queues */
export function openMetricPages(
  { runner, services }: NodeComponents,
  queues: readonly Metric[],
): (name: string) => readonly MetricPage[] {
  const pages: Readonly<Record<string, MetricPage>> = {
    kubelet: async () => clientMetrics('kubelet'),
    scheduler: async () => [...clientMetrics('kube-scheduler'), ...processUse()],
    controllers: async () => [...queues, ...clientMetrics('kube-controller-manager'), ...processUse()],
    proxy: async () => [...Object.values(proxyMetrics), ...clientMetrics('kube-proxy'), ...processUse()],
    datastore: async () => [...etcdMetrics(await services.store.status()), ...processUse()],
    state: async () => {
      const { objectMetrics } = await import('../../kubernetes/controllers/object-metrics/object-metrics.ts');
      return objectMetrics(clientAs(services, masterUser));
    },
  };
  return (name) => [...runner.metricPages(name), ...(Object.hasOwn(pages, name) ? [pages[name]!] : [])];
}
