/**
 * The site for the tests of components: nodes in this process around one real API server. A node gives a
 * component its whole context, and passes calls and pages on to the components of the other nodes.
 */
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import type { Test } from 'tap';
import type { ClusterStatus } from '../../admin/protocol.ts';
import { type Clock, realClock } from '../../base/clock.ts';
import { createLog } from '../../base/logging/log.ts';
import { protocol } from '../../base/protocol.ts';
import { Trigger } from '../../base/repeat.ts';
import { type LiveConfig, liveConfig } from '../../config/live-config.ts';
import { configSchema } from '../../config/schema.ts';
import { resources } from '../../kubernetes/client/object-ref.ts';
import { masterUser, openContext } from '../../kubernetes/client/open-context.ts';
import {
  namespaceOf,
  openCluster,
  runControllers,
  runWorkloads,
} from '../../kubernetes/controllers/testing/open-cluster.ts';
import { openVirtualCluster } from '../../kubernetes/controllers/testing/virtual-time.ts';
import type { ComponentContext, RunningComponent, Server, Term } from '../component.ts';
import type { FollowedMembers } from '../nodes/members.ts';
import { answerCall } from '../runner/node-calls.ts';
import { componentClient } from '../runner/rights.ts';

export interface SiteOptions {
  /** Virtual time passes only in `until` of `virtual-time.ts`. */
  readonly isVirtual?: boolean;
  /** Whether Kubernetes' controllers run. Without them, the site has only the namespaces that it is given. */
  readonly hasControllers?: boolean;
  readonly namespaces?: readonly string[];
  /** Replaces the clock of the components, but not that of the API. */
  readonly clock?: Clock;
}

export async function openTestSite(t: Test, options: SiteOptions = {}) {
  const cluster = options.isVirtual
    ? await openVirtualCluster(t)
    : { ...(await openCluster(t)), clock: realClock };
  for (const name of options.namespaces ?? [])
    await cluster.client.create(resources.namespaces, namespaceOf(name));
  if (options.hasControllers) for (const run of [runControllers, runWorkloads]) run(t, cluster);
  const [ending, directory] = [new AbortController(), mkdtempSync(path.join(tmpdir(), 'site-'))];
  t.teardown(() => {
    ending.abort();
    rmSync(directory, { recursive: true, maxRetries: 5 });
  });
  const nodes = new Map<string, TestNode>();
  const handleAs: Server['handleAs'] = async (user, request) => {
    const [, name = '', folder = '', rest = ''] =
      /nodes\/(.*)\/proxy\/([^/]*)\/?(.*)/.exec(request.path) ?? [];
    const running = nodes.get(name)?.running;
    if (running && folder === 'calls') return await answerCall(running.calls?.[rest] ?? null, request, user);
    return await (running?.pages?.[folder]?.(rest, request.query) ?? cluster.server.handleAs(user, request));
  };
  const lines: string[] = [];
  const shared = {
    server: { handleAs },
    store: cluster.store,
    clock: options.clock ?? cluster.clock,
    log: createLog((line) => void lines.push(line)),
    signal: ending.signal,
  };
  const site = {
    ...shared,
    id: crypto.randomUUID(),
    client: cluster.client,
    listener: cluster.listener,
    directory,
    nodes,
    /** The log of all nodes. */
    lines,
    /** While it is false, no node knows the members. */
    hasLeader: true,
    stop: () => ending.abort(),
    /** Begins a leader's term. The term knows only what is in the API, as after a power cut. */
    openTerm(): Term & { readonly end: () => void } {
      const term = new AbortController();
      const signal = AbortSignal.any([ending.signal, term.signal]);
      // Without the controllers, the API has no roles for a term's clients.
      const asMaster: Server = { handleAs: (_user, request) => handleAs(masterUser, request) };
      const server = options.hasControllers ? shared.server : asMaster;
      const client = componentClient(server, 'trivet-test/1');
      return {
        ...openContext({ ...shared, server, signal, random: Math.random }),
        client,
        end: () => term.abort(),
      };
    },
  };
  return Object.assign(site, {
    addNode(name: string, config: ConfigChanges = {}): TestNode {
      nodes.set(name, new TestNode(name, site, config));
      return nodes.get(name)!;
    },
  });
}

/** Each section is laid over that of the configuration. */
type ConfigChanges = { readonly [Section in keyof LiveConfig]?: unknown };

interface NodeSite extends Pick<ComponentContext, 'server' | 'store' | 'clock' | 'log' | 'signal'> {
  readonly id: string;
  readonly directory: string;
  readonly nodes: ReadonlyMap<string, TestNode>;
  readonly hasLeader: boolean;
}

export class TestNode {
  readonly name: string;
  readonly id = crypto.randomUUID();
  readonly role = 'voter' as const;
  /** A test changes the next fields. */
  isOnline = true;
  protocol: number = protocol;
  /** Why the node reaches no quorum. Its requests to the API then hang. */
  obstacle: string | null = null;
  /** The component that answers the other nodes. */
  running: RunningComponent = {};
  config: LiveConfig;
  readonly #site: NodeSite;
  readonly #configChanges = new Trigger();

  constructor(name: string, site: NodeSite, changes: ConfigChanges) {
    this.name = name;
    this.#site = site;
    const dataDirectory = path.join(site.directory, name);
    mkdirSync(dataDirectory, { recursive: true });
    const base = configSchema.parse({ cluster: { name: 'shop', secret: 'a'.repeat(32) }, dataDirectory });
    this.config = liveConfig({ ...base, base }, {}, Infinity);
    this.configure(changes);
  }

  configure(changes: ConfigChanges): void {
    const sections = Object.entries(changes).map(([name, value]) => {
      const isSection = value?.constructor === Object;
      return [name, isSection ? { ...Object(this.config)[name], ...value } : value];
    });
    this.config = { ...this.config, ...Object.fromEntries(sections) };
    this.#configChanges.fire();
  }

  /** @param replaced the parts that the test plays itself */
  context(replaced: Partial<ComponentContext> = {}): ComponentContext {
    const { id: clusterId, server, store, clock, log, signal } = this.#site;
    const node = this;
    const lacking = (part: string) => (): never => {
      throw new Error(`The test site has no ${part}: pass one to context().`);
    };
    const own: Server = {
      handleAs: (...words) => (this.obstacle ? new Promise(() => {}) : server.handleAs(...words)),
    };
    return {
      store,
      clock,
      log,
      signal,
      server: own,
      client: componentClient(replaced.server ?? own, 'trivet-test/1'),
      serving: {
        lost: signal,
        get obstacle() {
          return node.obstacle;
        },
      },
      config: () => this.config,
      configChanges: this.#configChanges,
      members: this.#members(),
      status: async () => this.status(),
      credentials: () => ({
        clusterId,
        nodeId: this.id as never,
        privateKey: this.id,
        certificate: '',
        caCertificate: '',
      }),
      nodeName: () => this.name,
      nodeProblems: () => [],
      componentProblems: async () => [],
      addons: async () => ({ addons: [], warnings: [] }),
      reservedPorts: () => new Map(),
      runningNode: () => null,
      observeNode: () => null,
      reportNode: () => {},
      tokenKeyIds: () => [],
      guard: (listener) => listener,
      ranges: lacking('ranges'),
      startThread: lacking('threads'),
      use: lacking('other components'),
      ...replaced,
    };
  }

  status(): ClusterStatus {
    const all = [...this.#site.nodes.values()];
    const usual = {
      address: '127.0.0.1:7443',
      appliedIndex: 1,
      lag: 0,
      version: '1.4',
      failureDomain: null,
      weight: 0,
    };
    return {
      clusterName: this.config.cluster.name,
      clusterId: this.#site.id,
      self: { id: this.id, name: this.name, state: 'member' },
      nodes: all.map(({ id, name, role, isOnline }) => ({ ...usual, id, name, role, online: isOnline })),
      leader: this.obstacle ? null : all[0]!.id,
      highAvailability: all.length >= 3,
      survives: Math.floor((all.length - 1) / 2),
      reason: null,
      revision: 1,
      time: 1,
      problems: [],
      warnings: [],
    };
  }

  #members(): FollowedMembers {
    const site = this.#site;
    const all = () =>
      [...site.nodes.values()].map(({ id, name, role, isOnline, protocol }, index) => {
        return {
          id,
          name,
          role,
          isOnline,
          protocol,
          isLeader: index === 0,
          addresses: ['127.0.0.1'],
          failureDomain: null,
        };
      });
    const member = (id: string) => all().find((one) => one.id === id) ?? null;
    return {
      known: () => (site.hasLeader ? all() : null),
      cluster: () =>
        site.hasLeader ? { id: site.id, isHighlyAvailable: all().length >= 3, members: all() } : null,
      member,
      nodeName: async (id) => member(id)?.name ?? null,
      isOnline: (name) => site.nodes.get(name)?.isOnline ?? true,
      ownRole: () => this.role,
      hostOf: () => '127.0.0.1',
      service: () => null,
      isCutOff: () => false,
      hasFeature: () => true,
      nowMilliseconds: site.clock.wallNow,
      isTimeAgreed: () => true,
      listen: () => {},
      close: () => {},
    };
  }
}
