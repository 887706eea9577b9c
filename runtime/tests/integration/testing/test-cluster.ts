/**
 * Starts, stops and kills real agent processes on loopback for tests, and sends requests to their sockets.
 */

import { type ChildProcess, spawn } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import type { Test } from 'tap';
import { unitEnvironment } from '../../../../image/local/up/agent-environment.ts';
import { askAgent } from '../../../admin/client.ts';
import type { AdminMethod, AdminParams } from '../../../admin/methods.ts';
import type { ClusterStatus, NodeInfo } from '../../../admin/protocol.ts';
import { untilStatus, untilWhole, type Whole } from '../../../admin/testing/cluster-waits.ts';
import type { TestCluster } from '../../../admin/testing/test-cluster.ts';
import { requireCleanLogs } from '../../../testing/agent-logs.ts';
import { freePorts } from '../../../testing/free-ports.ts';
import { mainFile } from '../../../testing/program.ts';
import { until } from '../../../testing/until.ts';

const requestMilliseconds = 20_000;

export interface TestNodeOptions {
  readonly port: number;
  /**
   * The port of the Kubernetes API. Default: the API is not served, because loading its sources takes a
   * while.
   */
  readonly apiPort?: number | undefined;
  /** A process whose network namespace the agent uses, and the agent's address there. Default: loopback. */
  readonly network?: { readonly pid: number; readonly host: string };
  readonly addresses: readonly string[];
  readonly secret?: string;
  readonly expect?: number;
  /**
   * Returns the configuration's `cluster` section, or undefined for the usual one. Called whenever the node
   * starts.
   */
  readonly cluster?: () => Record<string, unknown> | undefined;
  /**
   * The text of `trivet.yaml` on the boot partition. If it is set, `config.json` has no `cluster` section.
   */
  readonly boot?: string | undefined;
  readonly more?: Record<string, unknown>;
  /** More settings of the `api` section. */
  readonly moreApi?: Record<string, unknown>;
  readonly environment?: Record<string, string>;
  /** The path of a built executable to start as the agent. Default: `mainFile`, run by Node.js. */
  readonly program?: string | undefined;
}

export class TestNode {
  readonly directory: string;
  readonly #options: TestNodeOptions;
  #program: string | undefined;
  #process: ChildProcess | null = null;
  #output = '';
  #sections: Record<string, unknown> = {};

  constructor(directory: string, options: TestNodeOptions) {
    this.directory = directory;
    this.#options = options;
    this.#program = options.program;
    mkdirSync(directory, { recursive: true });
    if (options.boot !== undefined) writeFileSync(this.bootFile, options.boot);
  }

  get output(): string {
    return this.#output;
  }

  get socket(): string {
    return path.join(this.directory, 'admin.sock');
  }

  /** The file that takes the place of `trivet.yaml` on the boot partition. */
  get bootFile(): string {
    return path.join(this.directory, 'trivet.yaml');
  }

  /** The socket of etcd's API. */
  get etcdSocket(): string {
    return path.join(this.directory, 'etcd.sock');
  }

  /** The address at which the other nodes reach this one. */
  get address(): string {
    return `${this.#host}:${this.#options.port}`;
  }

  get #host(): string {
    return this.#options.network?.host ?? '127.0.0.1';
  }

  /** The port of the Kubernetes API. */
  get apiPort(): number {
    return this.#options.apiPort ?? 0;
  }

  get dataDirectory(): string {
    return path.join(this.directory, 'data');
  }

  get running(): boolean {
    return this.#process !== null;
  }

  get pid(): number | null {
    return this.#process?.pid ?? null;
  }

  start(): void {
    const configFile = path.join(this.directory, 'config.json');
    writeFileSync(configFile, JSON.stringify(this.#config(), null, 2));
    const program = this.#program;
    const { network } = this.#options;
    const start = [
      ...(network === undefined ? [] : ['nsenter', '--target', String(network.pid), '--net']),
      ...(program === undefined ? [process.execPath, mainFile] : [program]),
    ];
    const child = spawn(
      start[0]!,
      [...start.slice(1), 'agent', '--config', configFile, '--over', this.bootFile],
      {
        stdio: ['ignore', 'pipe', 'pipe'],
        env: { ...unitEnvironment(), ...process.env, ...this.#options.environment },
      },
    );
    const collect = (chunk: Buffer): void => {
      this.#output += chunk.toString('utf8');
    };
    child.stdout.on('data', collect);
    child.stderr.on('data', collect);
    child.once('exit', () => {
      if (this.#process === child) this.#process = null;
    });
    this.#process = child;
  }

  /** Uses another executable from the next start on, or `mainFile` if `program` is undefined. */
  runBy(program: string | undefined): void {
    this.#program = program;
  }

  /** Replaces these sections of the configuration from the next start on. */
  configure(sections: Record<string, unknown>): void {
    this.#sections = sections;
  }

  /** Sends a signal to the process and waits until it has ended. */
  async stop(signal: 'SIGKILL' | 'SIGTERM'): Promise<void> {
    const child = this.#process;
    if (child === null) return;
    const exited = new Promise((resolve) => child.once('exit', resolve));
    child.kill(signal);
    await exited;
    this.#process = null;
  }

  /** Waits until the process ends by itself, and returns its exit code. */
  async ended(): Promise<number | null> {
    const child = this.#process;
    if (child === null) return null;
    return new Promise((resolve) => child.once('exit', resolve));
  }

  async request(method: string, params: Record<string, unknown> = {}): Promise<unknown> {
    return askAgent(this.socket, method as AdminMethod, params as AdminParams<AdminMethod>, {
      timeoutMilliseconds: requestMilliseconds,
    });
  }

  async status(): Promise<ClusterStatus> {
    return (await this.request('status')) as ClusterStatus;
  }

  async info(): Promise<NodeInfo> {
    return (await this.request('node.info')) as NodeInfo;
  }

  async put(key: string, value: string): Promise<number> {
    return ((await this.request('kv.put', { key, value })) as { revision: number }).revision;
  }

  async get(key: string): Promise<string | null> {
    const { items } = (await this.request('kv.get', { key })) as { items: { value: string }[] };
    return items[0]?.value ?? null;
  }

  #config(): Record<string, unknown> {
    const { port, addresses, secret, expect, cluster, boot, more } = this.#options;
    const usual = { name: 'test', secret: secret ?? 'a secret for tests, long enough', expect: expect ?? 3 };
    return {
      ...(boot === undefined ? { cluster: cluster?.() ?? usual } : {}),
      discovery: { mdns: false, addresses },
      peers: { address: this.#host, port },
      api: {
        enabled: this.#options.apiPort !== undefined,
        address: this.#host,
        port: this.apiPort,
        ...this.#options.moreApi,
      },
      admin: { socket: this.socket },
      dataDirectory: this.dataDirectory,
      ...more,
      ...this.#sections,
      datastore: {
        ...(more?.datastore as object | undefined),
        etcdApi: { socket: this.etcdSocket },
      },
    };
  }
}

export interface TestClusterOptions
  extends Partial<Pick<TestNodeOptions, 'expect' | 'more' | 'moreApi' | 'environment'>> {
  readonly size: number;
  /** Whether the nodes serve the Kubernetes API. Default: they do not. */
  readonly api?: true;
  /** Returns how many milliseconds the clock of the node with this index is ahead. */
  readonly clockShiftOf?: (index: number) => number;
  /** Returns more settings for the node with this index. */
  readonly moreOf?: (index: number) => Record<string, unknown>;
  /** Returns the `cluster` section for the node with this index. Called whenever the node starts. */
  readonly clusterOf?: (index: number) => Record<string, unknown> | undefined;
  /** Returns the text of `trivet.yaml` on the boot partition of the node with this index. */
  readonly bootOf?: (index: number) => string | undefined;
  /** Returns the path of the executable for the node with this index. */
  readonly programOf?: (index: number) => string | undefined;
}

/**
 * Makes nodes that know each other's addresses, without starting them. When the test ends, the nodes are
 * killed. Their files are deleted if the test has passed.
 */
export async function makeNodes(
  t: Test,
  { size, api, moreOf, clockShiftOf, clusterOf, bootOf, programOf, ...options }: TestClusterOptions,
): Promise<TestNode[]> {
  const directory = mkdtempSync(path.join(tmpdir(), 'trivet-'));
  const free = await freePorts(2 * size);
  const [ports, apiPorts] = [free.slice(0, size), free.slice(size)];
  const addresses = ports.map((port) => `127.0.0.1:${port}`);
  const nodes = ports.map(
    (port, i) =>
      new TestNode(path.join(directory, `n${i + 1}`), {
        port,
        apiPort: api ? apiPorts[i] : undefined,
        addresses,
        ...options,
        program: programOf?.(i),
        boot: bootOf?.(i),
        ...(clockShiftOf ? { environment: shiftedClock(clockShiftOf(i)) } : {}),
        ...(clusterOf ? { cluster: () => clusterOf(i) } : {}),
        ...(moreOf ? { more: { ...options.more, ...moreOf(i) } } : {}),
      }),
  );
  t.teardown(async () => {
    await Promise.all(nodes.map((node) => node.stop('SIGKILL')));
    if (t.passing()) rmSync(directory, { recursive: true, force: true });
    else for (const node of nodes) t.comment(`${node.directory}:\n${node.output}`);
    requireCleanLogs(nodes.map(({ output }) => output));
  });
  return nodes;
}

/**
 * Lets the tests of a file share a cluster of three nodes, with its data. Each call of the returned function
 * starts the nodes that do not run, and waits until all report high availability under the same leader.
 */
export async function shareCluster(t: Test): Promise<() => Promise<Whole<TestNode> & { nodes: TestNode[] }>> {
  const nodes = await makeNodes(t, { size: 3 });
  return async () => {
    for (const node of nodes) if (!node.running) node.start();
    return { nodes, ...(await untilWhole(loopbackCluster(nodes))) };
  };
}

function shiftedClock(milliseconds: number): Record<string, string> {
  const file = path.join(import.meta.dirname, 'shifted-clock.cjs');
  const { NODE_OPTIONS = '' } = unitEnvironment();
  return {
    NODE_OPTIONS: `${NODE_OPTIONS} --require=${file}`,
    TRIVET_TEST_CLOCK_SHIFT: String(milliseconds),
  };
}

/** Waits until a running node reports that the cluster is highly available. */
export function untilHighlyAvailable(
  nodes: readonly TestNode[],
  limitSeconds?: number,
): Promise<ClusterStatus> {
  const expected = 'the cluster is highly available';
  return untilStatus(loopbackCluster(nodes), expected, (status) => status.highAvailability, limitSeconds);
}

export function loopbackCluster(nodes: readonly TestNode[]): TestCluster<TestNode> {
  return {
    nodes,
    isOn: ({ running }) => running,
    powerOn: (node) => node.start(),
    cutPower: (node) => node.stop('SIGKILL'),
    agentOf: ({ socket }) => socket,
    requestMilliseconds,
    until,
  };
}
