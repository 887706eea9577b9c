/**
 * Starts a prepared cluster (`prepare-cluster.ts`). `trivet up` and tests both use this file. The cluster
 * ends when it is closed, or when this process ends in any way.
 */

import { type ClusterPlan, maxNodes } from './cluster-plan.ts';
import { type NodeEndpoint, openClusterPorts } from './cluster-ports.ts';
import type { PowerRequests } from './control-socket.ts';
import { LocalNetwork } from './local-network.ts';
import { LocalNode } from './local-node.ts';
import type { FloatingPorts, PublishedPort } from './published-ports.ts';
import type { SupervisedProgram } from './supervised-program.ts';

export interface StartedCluster extends AsyncDisposable {
  readonly endpoints: readonly NodeEndpoint[];
  /** The ports for nodes that may be added later. */
  readonly reserved?: readonly NodeEndpoint[];
  /** The published ports, with the numbers that they got. */
  readonly ports: readonly PublishedPort[];
  readonly programs: () => readonly SupervisedProgram[];
}

/** A cluster whose supervisor takes requests. */
export interface ControlledCluster extends StartedCluster, PowerRequests {
  /** A port on 127.0.0.1 that leads to the API of any node that answers. */
  readonly apiPort: number;
  readonly floating: FloatingPorts | null;
  readonly isOn: (node: string) => boolean;
  /** Opens a further port, and returns it with its number. */
  readonly forward: (port: PublishedPort) => Promise<PublishedPort>;
  /** Restarts the nodes that are on, with new settings. */
  readonly restart: (settings: ClusterPlan['settings'], whileOff: () => void) => Promise<void>;
}

export interface LocalCluster extends ControlledCluster {
  readonly nodes: readonly LocalNode[];
  readonly network: LocalNetwork;
}

/**
 * Resolves when all programs are started. `untilReady` waits for the rest.
 * @param onPower is called when a node has restarted or shut down by itself
 */
export async function startCluster(plan: ClusterPlan, onPower = (): void => {}): Promise<LocalCluster> {
  await using starting = new AsyncDisposableStack();
  const network = await LocalNetwork.start(plan);
  starting.defer(() => network.host.close());
  const wayOut = plan.isOffline
    ? []
    : [starting.adopt(await network.openWayOut(), (program) => program.stop())];
  const nodes = Array.from({ length: plan.nodes }, (_, index) => new LocalNode(plan, index, network));
  starting.defer(() => allDone(nodes.map((node) => node.stop())));
  await allDone(nodes.map((node) => node.start()));
  const { relay, endpoints, follow, ...ports } = await openClusterPorts(plan, network, nodes);
  starting.defer(() => relay.stop());
  const started = starting.move();
  const watch = (node: LocalNode): void => {
    node.onPower = () => {
      if (started.disposed) return;
      follow();
      onPower();
    };
  };
  nodes.forEach(watch);
  let { settings } = plan;
  const named = (name: string): LocalNode => {
    const node = nodes.find((one) => one.name === name);
    if (node === undefined) throw new Error(`There is no node ${name}.`);
    return node;
  };
  return {
    ...ports,
    nodes,
    network,
    get endpoints() {
      return endpoints.slice(0, nodes.length);
    },
    reserved: endpoints.slice(nodes.length),
    isOn: (name) => named(name).isOn,
    off: (name) => named(name).stop().finally(follow),
    on: (name) => named(name).start().finally(follow),
    async add() {
      if (nodes.length >= maxNodes)
        throw new Error(`A cluster of "trivet up" has at most ${maxNodes} nodes.`);
      const node = new LocalNode({ ...plan, settings }, nodes.length, network);
      nodes.push(node);
      watch(node);
      await node.start().finally(follow);
      return node.name;
    },
    async restart(next, whileOff) {
      const running = nodes.filter(({ isOn }) => isOn);
      await allDone(running.map((node) => node.stop()));
      whileOff();
      settings = next;
      for (const node of nodes) node.configure(settings);
      await allDone(running.map((node) => node.start()));
    },
    programs: () => [relay, ...wayOut, ...nodes.flatMap((node) => node.programs)],
    [Symbol.asyncDispose]: () => started.disposeAsync(),
  };
}

/** Rejects only when all jobs have ended, so that none of them continues during the clean-up. */
async function allDone(jobs: readonly Promise<void>[]): Promise<void> {
  await Promise.allSettled(jobs);
  await Promise.all(jobs);
}
