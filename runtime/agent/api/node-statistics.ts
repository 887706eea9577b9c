/** Connects the statistics of this node with the agent. Their code is loaded at the first request. */
import type { MetricPage } from '../../kubernetes/apiserver/metrics/metric-page.ts';
import type { AgentPagesOptions } from '../../kubernetes/node/connections/agent-pages.ts';
import { buildInfo } from './metrics.ts';
import type { NodeComponents } from './node-components.ts';

export function openNodeStatistics(components: NodeComponents): Pick<AgentPagesOptions, 'metrics' | 'stats'> {
  let loading: ReturnType<typeof load> | null = null;
  const loaded = () => {
    loading ??= load(components);
    return loading;
  };
  const page =
    (name: keyof Awaited<ReturnType<typeof load>>['metrics']): MetricPage =>
    async () =>
      (await loaded()).metrics[name]();
  const pages = new Map([
    ['kubelet', [page('kubelet'), page('certificates'), async () => [buildInfo()]]],
    ['cadvisor', [page('cadvisor')]],
    ['resource', [page('resource')]],
    ['probes', [page('probes')]],
    ['node', [page('node'), page('appliance')]],
  ]);
  return {
    metrics: (name) => pages.get(name) ?? [],
    stats: async (name) => (await loaded()).documents[name](),
  };
}

async function load({ services, node }: NodeComponents) {
  const { openNodeStats } = await import('../../kubernetes/node/stats/node-stats.ts');
  const { openApplianceMetrics } = await import('./appliance-metrics.ts');
  const { documents, metrics } = openNodeStats({
    nodeName: () => services.nodeName() ?? '',
    dataDirectory: services.config().dataDirectory,
    sources: () => node()?.stats() ?? null,
    clock: services.clock,
  });
  return { documents, metrics: { ...metrics, ...openApplianceMetrics(services) } };
}
