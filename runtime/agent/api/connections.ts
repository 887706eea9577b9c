/** Serves the requests that reach into a node: logs, exec, port-forward and proxies. */

import { randomFraction } from '../../base/host/random.ts';
import { answerCall } from '../../components/runner/node-calls.ts';
import { textAnswer } from '../../kubernetes/apiserver/http/plain-answers.ts';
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
import type { NodeComponents } from './node-components.ts';
import { openNodeStatistics } from './node-statistics.ts';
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
