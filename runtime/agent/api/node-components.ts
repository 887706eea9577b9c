/**
 * Connects the components with the rest of the agent. They start before the API, because a node without a
 * quorum may never get the API's keys, and must still run its pods.
 */

import { realClock } from '../../base/clock.ts';
import { reportedBy } from '../../base/problems/problem.ts';
import type { NodeServices, Server } from '../../components/component.ts';
import { reservedPortsOf } from '../../components/needs.ts';
import { Collector } from '../../components/problems/collector.ts';
import { problemSources } from '../../components/problems/sources.ts';
import { ComponentRunner } from '../../components/runner/component-runner.ts';
import { components } from '../../components/runner/components.ts';
import type { Member } from '../../kubernetes/controllers/nodes/watch-nodes.ts';
import type { RunningNode } from '../../kubernetes/node/start-node.ts';
import { readSystemStatus } from '../../machine/updates/status.ts';
import { migrations } from '../../migrations/component.ts';
import { listAddons } from '../addons/serve-addons.ts';
import { startWorker } from '../core/start-worker.ts';
import { type Candidate, openCandidate } from './candidate.ts';
import { electWith, type ReadSettings } from './elect.ts';
import { observeMachine } from './node-observation.ts';
import { type PodsFirst, type PodsFirstOptions, podsFirst } from './pods-first.ts';

type Options = Pick<
  NodeServices,
  'config' | 'store' | 'serving' | 'members' | 'status' | 'credentials' | 'ranges' | 'log'
>;
type ConnectedApi = Pick<NodeServices, 'server' | 'reportNode' | 'tokenKeyIds'>;

export interface NodeComponents extends PodsFirst {
  readonly runner: ComponentRunner;
  readonly services: NodeServices;
  readonly candidate: Candidate;
  /** Null while this machine runs no node agent. */
  readonly node: () => RunningNode | null;
  /** Why no containers run now; '' if they do. */
  readonly problem: () => string;
  /** The members as the leader and this node's probes see them. Null while no leader answers. */
  readonly probedMembers: () => readonly Member[] | null;
  /** Gives the components their API. */
  readonly connect: (api: ConnectedApi) => void;
}

/** @param metricsPort returns null while that port is closed */
export function startComponents(
  options: Options,
  metricsPort: () => number | null,
  readSettings: ReadSettings,
  start: Pick<PodsFirstOptions, 'isNew' | 'isAlone' | 'loadMilliseconds'>,
): NodeComponents {
  const { config, members, credentials } = options;
  const connection = Promise.withResolvers<Server>();
  let api: ConnectedApi | null = null;
  const node = (): RunningNode | null => runner.get('containers')?.node ?? null;
  const problem = (): string =>
    runner.get('containers')?.problem() ??
    runner.failureOf('containers') ??
    'the container engine is starting';
  const services: NodeServices = {
    ...options,
    server: { handleAs: async (...words) => (api?.server ?? (await connection.promise)).handleAs(...words) },
    nodeName: () => members.member(credentials().nodeId)?.name ?? null,
    observeNode: () => {
      const own = members.member(credentials().nodeId);
      const engine = { engineVersion: node()?.engineVersion() ?? '', devices: node()?.devices() ?? {} };
      const running = { ...engine, port: config().api.port, problem: problem() };
      return (
        own && {
          ...observeMachine(own, config().dataDirectory, running, config().node),
          metricsPort: metricsPort(),
        }
      );
    },
    reservedPorts: () => reservedPortsOf(services.config().addons),
    addons: () => listAddons({ runner, services }),
    nodeProblems: () => runner.problems().map((one) => reportedBy(services.nodeName() ?? '', one)),
    componentProblems: (maxAgeMilliseconds) => collector.read(maxAgeMilliseconds),
    runningNode: node,
    reportNode: () => api?.reportNode(),
    tokenKeyIds: () => api?.tokenKeyIds() ?? [],
    startThread: (role) => startWorker({ role }),
    clock: { ...realClock, wallNow: members.nowMilliseconds },
  };
  const candidate = openCandidate(services, start.loadMilliseconds);
  const runner = new ComponentRunner(
    [...components, migrations],
    services,
    electWith(services, candidate, readSettings),
  );
  const collector: Collector = new Collector({
    clock: services.clock,
    sources: () => problemSources(services, runner),
  });
  const order = podsFirst({
    ...start,
    node: runner.started('containers').then(({ node }) => node),
    isOnTrial: readSystemStatus()?.state === 'trial',
    clock: services.clock,
  });
  runner.holdUntil(order.restMayStart);
  runner.update();
  const probed = (member: Member): Member =>
    member.isOnline ? member : { ...member, isRestarting: node()?.isRunning(member.name) ?? false };
  return {
    ...order,
    runner,
    services,
    candidate,
    node,
    problem,
    probedMembers: () => members.known()?.map(probed) ?? null,
    connect: (running) => {
      api = running;
      connection.resolve(running.server);
    },
  };
}
