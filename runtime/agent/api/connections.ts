/** Serves the requests that reach into a node: logs, exec, port-forward and proxies. */
import { randomFraction } from '../../base/host/random.ts';
import { answerCall } from '../../components/runner/node-calls.ts';
import { textAnswer } from '../../kubernetes/apiserver/http/plain-answers.ts';
import type { MetricPage } from '../../kubernetes/apiserver/metrics/metric-page.ts';
import { type AgentPagesOptions, agentPages } from '../../kubernetes/node/connections/agent-pages.ts';
import {
  type PodConnectionsOptions,
  podConnections,
} from '../../kubernetes/node/connections/pod-connections.ts';
import { proxies } from '../../kubernetes/node/connections/proxies.ts';
import { logUnits } from '../../machine/journal/read-journal.ts';
import { ownAddons } from '../addons/serve-addons.ts';
import { answerLogs } from '../administration/device-log.ts';
import { openForwarding, portOfNode } from './forwarding.ts';
import { buildInfo } from './metrics.ts';
import type { NodeComponents } from './node-components.ts';
import { identityHeadersOf } from './providers.ts';
import type { ApiStorage } from './storage.ts';

export function openConnections(
  components: NodeComponents,
  kinds: ApiStorage['kinds'],
  metrics: AgentPagesOptions['metrics'],
) {
  const { server, config, members, credentials, nodeName } = components.services;
  const forwarding = openForwarding({ credentials, hostOf: members.hostOf, portOf: portOfNode(kinds) });
  const ofPods: PodConnectionsOptions = {
    nodeName,
    local: () => components.node()?.localPods() ?? null,
    forward: forwarding.forward,
  };
  const statistics = openNodeStatistics(components);
  const pages: AgentPagesOptions = {
    server,
    nodeName,
    problem: components.problem,
    metrics: (name) => [...statistics.metrics(name), ...metrics(name)],
    stats: statistics.stats,
    logs: Object.keys(logUnits),
    folder: (name) =>
      name === 'addons'
        ? () => textAnswer(200, JSON.stringify(ownAddons(components)))
        : components.runner.pageFolder(name),
    readLog: async (unit, lines) => (await answerLogs(config(), { unit, lines })).text,
  };
  const askAgent = agentPages(pages);
  const handlers = {
    ...podConnections(ofPods),
    ...proxies({
      ...ofPods,
      addresses: () => members.member(credentials().nodeId)?.addresses ?? [],
      isOnline: members.isOnline,
      identityHeaders: identityHeadersOf(config().api),
      askAgent: (path, request, user) =>
        path.startsWith('/calls/')
          ? answerCall(components.runner.nodeCall(path.slice('/calls/'.length)), request, user)
          : askAgent(path, request),
      random: randomFraction,
    }),
  };
  return { handlers, askAgent, close: forwarding.close };
}

/** Connects the statistics of this node with the agent. Their code is loaded at the first request. */
function openNodeStatistics(components: NodeComponents): Pick<AgentPagesOptions, 'metrics' | 'stats'> {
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
