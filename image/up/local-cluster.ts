/**
 * Starts a prepared cluster (`prepare-cluster.ts`). `trivet up` and tests both use this file. The cluster
 * ends when it is closed, or when this process ends in any way.
 */

import path from 'node:path';
import { dashboard } from '../../runtime/config/addons/dashboard.ts';
import { apiPort, type ClusterPlan, pathsOf, peerPort } from './cluster-plan.ts';
import { anyPort, forwardPorts } from './forwarded-ports.ts';
import { LocalNetwork } from './local-network.ts';
import { LocalNode } from './local-node.ts';
import type { PublishedPort } from './published-ports.ts';
import type { SupervisedProgram } from './supervised-program.ts';

/** The ports on 127.0.0.1 that lead to a node. */
export interface NodeEndpoint {
  readonly name: string;
  readonly apiPort: number;
  readonly peerPort: number;
  /** Missing if the node runs directly on this machine. */
  readonly dashboardPort?: number;
}

export interface StartedCluster extends AsyncDisposable {
  readonly endpoints: readonly NodeEndpoint[];
  /** The published ports, with the numbers that they got. */
  readonly ports: readonly PublishedPort[];
  readonly programs: () => readonly SupervisedProgram[];
}

export interface LocalCluster extends StartedCluster {
  readonly nodes: readonly LocalNode[];
  readonly network: LocalNetwork;
}

/** Resolves when all programs are started. `untilReady` waits for the rest. */
export async function startCluster(plan: ClusterPlan): Promise<LocalCluster> {
  await using starting = new AsyncDisposableStack();
  const network = await LocalNetwork.start(plan);
  starting.defer(() => network.host.close());
  const wayOut = plan.isOffline
    ? []
    : [starting.adopt(await network.openWayOut(), (program) => program.stop())];
  const nodes = Array.from({ length: plan.nodes }, (_, index) => new LocalNode(plan, index, network));
  starting.defer(() => allDone(nodes.map((node) => node.stop())));
  await allDone(nodes.map((node) => node.start()));
  const forwards = [
    ...plan.ports.map((port) => ({ ...port, hosts: nodes.map(({ address }) => address) })),
    ...nodes.flatMap(({ address }) =>
      [apiPort, peerPort, dashboard.settings.port.default].map((port) => ({
        ...anyPort(port),
        hosts: [address],
      })),
    ),
  ];
  const { relay, ports } = await forwardPorts(
    network.host,
    forwards,
    path.join(pathsOf(plan.directory).logs, 'ports.log'),
  );
  starting.defer(() => relay.stop());
  const started = starting.move();
  const ofNodes = ports.slice(plan.ports.length);
  return {
    nodes,
    network,
    endpoints: nodes.map(({ name }, index) => ({
      name,
      apiPort: ofNodes[3 * index]!,
      peerPort: ofNodes[3 * index + 1]!,
      dashboardPort: ofNodes[3 * index + 2]!,
    })),
    ports: plan.ports.map((published, index) => ({ ...published, port: ports[index]! })),
    programs: () => [relay, ...wayOut, ...nodes.flatMap((node) => node.programs)],
    [Symbol.asyncDispose]: () => started.disposeAsync(),
  };
}

/** Rejects only when all jobs have ended, so that none of them continues during the clean-up. */
async function allDone(jobs: readonly Promise<void>[]): Promise<void> {
  await Promise.allSettled(jobs);
  await Promise.all(jobs);
}
