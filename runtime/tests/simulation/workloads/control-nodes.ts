/**
 * The machines that can run the controllers and the scheduler. One of them is the leader. The simulation
 * makes these machines crash, restart, and lose their connection.
 */

import { createLog } from '../../../base/logging/log.ts';
import { openExclusiveLease } from '../../../datastore/exclusive-lease.ts';
import { startControllers } from '../../../kubernetes/controllers/start-controllers.ts';
import { startWorkloads } from '../../../kubernetes/controllers/start-workloads.ts';
import { runScheduler } from '../../../kubernetes/scheduler/run-scheduler.ts';
import { faultyServer, type Link } from './faulty-server.ts';
import { clockOf, type World } from './world.ts';

export interface ControlNode {
  readonly name: string;
  isRunning: boolean;
  isConnected: boolean;
  /** The factor by which this machine is slower than the others. */
  slowness: number;
}

interface Process {
  readonly node: ControlNode;
  readonly identity: string;
  runs: boolean;
  /** Ends the watches, so that no timer of the API server is left. */
  stop: () => void;
}

export interface ControlNodesOptions {
  readonly world: World;
  readonly members: () => readonly { id: string; name: string; isOnline: boolean }[];
  readonly errorShare: () => number;
}

/** The cluster notices a lost machine after this time. */
export const lossMilliseconds = 6_000;
const usualMilliseconds = 5;

export class ControlNodes {
  readonly nodes: readonly ControlNode[];
  readonly #options: ControlNodesOptions;
  readonly #processes = new Map<ControlNode, Process>();
  /** All processes, including those that have crashed. */
  readonly #started: Process[] = [];
  /** Identities of processes whose loss the cluster has detected. */
  readonly #lost = new Set<string>();
  #starts = 0;

  constructor(size: number, options: ControlNodesOptions) {
    this.#options = options;
    this.nodes = Array.from({ length: size }, (_, index) => ({
      name: `control-${index}`,
      isRunning: false,
      isConnected: true,
      slowness: 1,
    }));
  }

  start(node: ControlNode): void {
    const { world, members, errorShare } = this.#options;
    this.#starts += 1;
    const process: Process = {
      node,
      identity: `${node.name}_${this.#starts}`,
      runs: true,
      stop: () => {},
    };
    this.#processes.set(node, process);
    this.#started.push(process);
    node.isRunning = true;
    const link: Link = {
      runs: () => process.runs,
      isConnected: () => node.isConnected,
      errorShare,
      milliseconds: () => usualMilliseconds * node.slowness,
    };
    const { identity } = process;
    const server = faultyServer(world, node.name, link);
    const clock = clockOf(world, node.name, () => process.runs);
    const { random } = world;
    const log = createLog((line) => this.#noteLog(line), 'info');
    const isLost = (holder: string): boolean => this.#lost.has(holder);
    const claimOf = (name: string) => {
      const lease = openExclusiveLease({ store: world.store, name, identity, isLost });
      const reached = async (): Promise<void> => {
        if (!node.isConnected) throw new Error('the datastore cannot be reached');
      };
      return {
        hold: async () => reached().then(lease.hold),
        release: async () => reached().then(lease.release),
      };
    };
    const claims = { controllers: claimOf('controllers'), workloads: claimOf('workloads') };
    const common = { server, clock, random, log, identity };
    const kubernetesService = {
      clusterIp: '10.96.0.1',
      dnsIp: '10.96.0.10',
      port: 6443,
      addresses: ['192.0.2.1'],
    };
    const controllers = startControllers({
      ...common,
      members,
      lock: claims.controllers,
      kubernetesService: () => kubernetesService,
      rootCa: () => 'CA',
    });
    const workloads = startWorkloads({
      ...common,
      lock: claims.workloads,
      podRange: () => '10.42.0.0/16',
      runMore: runScheduler,
    });
    process.stop = () => {
      void controllers.stop();
      void workloads.stop();
    };
  }

  /** Ends all processes and watches. Call this at the end of the run. */
  close(): void {
    for (const node of this.nodes) this.crash(node);
    for (const { stop } of this.#started) stop();
  }

  /** Ends the process at once. Its requests that are in flight may still be carried out. */
  crash(node: ControlNode): void {
    const process = this.#processes.get(node);
    if (process === undefined || !process.runs) return;
    process.runs = false;
    node.isRunning = false;
    this.#options.world.time.after(lossMilliseconds, 'lost', () => this.#lost.add(process.identity));
  }

  disconnect(node: ControlNode): void {
    const process = this.#processes.get(node);
    node.isConnected = false;
    this.#options.world.time.after(lossMilliseconds, 'lost', () => {
      if (!node.isConnected && process !== undefined) this.#lost.add(process.identity);
    });
  }

  connect(node: ControlNode): void {
    const process = this.#processes.get(node);
    node.isConnected = true;
    if (process?.runs) this.#lost.delete(process.identity);
  }

  /**
   * Fails the run if the log has a warning with a stack trace, because such a warning comes from a bug in a
   * controller or in the scheduler.
   */
  #noteLog(line: string): void {
    if (/warning:|error:/.test(line) && /\bat .*\.ts:\d+/.test(line))
      this.#options.world.fail('no crash', line);
  }
}
