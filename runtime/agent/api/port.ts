/**
 * The port of a member's Kubernetes API. The API service on this port starts when the node knows the
 * cluster's keys.
 */

import { isIP } from 'node:net';
import type { ClusterStatus } from '../../admin/protocol.ts';
import { type AdminCall, AdminRefusal, dispatch } from '../../admin/server.ts';
import { os } from '../../base/host/system.ts';
import { clearInterval, clearTimeout, monotonicNow, setInterval, setTimeout } from '../../base/host/time.ts';
import { type Release, servedRelease, serveRelease } from '../../base/kubernetes-release.ts';
import type { Log } from '../../base/logging/log.ts';
import { problemOf, thisNode } from '../../base/problems/problem.ts';
import type { Warned } from '../../base/problems/sentences.ts';
import { within } from '../../base/within.ts';
import { apiServiceAddress } from '../../cluster/certificates/api-names.ts';
import type { ApiKeys } from '../../cluster/keys/api-keys.ts';
import type { ClusterRanges } from '../../cluster/network/ranges-record.ts';
import { components } from '../../components/list.ts';
import { type FollowedMembers, followMembers } from '../../components/nodes/members.ts';
import { showProblems } from '../../components/problems/show-problems.ts';
import type { ConfigInForce } from '../../config/cluster-settings.ts';
import { type LiveConfig, liveConfig } from '../../config/live-config.ts';
import type { Store } from '../../datastore/store.ts';
import type { HttpAnswer, HttpRequest } from '../../kubernetes/apiserver/http/exchange.ts';
import type { Listener, ServerCertificate } from '../../kubernetes/apiserver/http/listener.ts';
import type { ContainerCheck } from '../../machine/updates/health.ts';
import { ownHosts } from '../../peers/own-hosts.ts';
import type { Credentials } from '../../peers/trust.ts';
import { AuditSyslog } from './audit/audit-syslog.ts';
import { answerAuditLog } from './audit/read-audit.ts';
import { ApiCertificate } from './certificate.ts';
import { LatestWarnings } from './latest-warnings.ts';
import { MetricsPort } from './metrics-port.ts';
import type { NodeComponents } from './node-components.ts';
import { ProviderChecks } from './provider-checks.ts';
import { endingServing } from './release/ending-serving.ts';
import { followRelease } from './release/follow-release.ts';
import { findRevoked, type TrustState } from './revocations.ts';
import type { ApiCluster, ApiService } from './service.ts';

const tryAgainMilliseconds = 5_000;
/** Closed connections are logged at most once in this interval. */
const evictionLogMilliseconds = 60_000;
/**
 * While this node cannot serve, it disconnects its clients at this interval, so that they connect to another
 * node. A load balancer alone would notice the problem only after a while.
 */
const sendAwayMilliseconds = 5_000;
/**
 * Wait at most this long until the API service has closed. Closing may hang if the cluster does not answer.
 */
const closingMilliseconds = 2_000;
/** `trivet status` waits at most this long for the warnings of the API. */
const warningsMilliseconds = 500;
/** A request waits at most this long until the service has started. */
const startLimitMilliseconds = 10_000;
/** Without a quorum, a node that has never known the cluster's release starts with the oldest. */
const releaseMilliseconds = 3_000;

/** The time since the process began. The agent loads this file with the rest of its code, when it starts. */
const loadMilliseconds = monotonicNow();

export class ApiPort {
  #config: LiveConfig;
  readonly #store: Store;
  readonly #log: Log;
  #credentials: Credentials | null = null;
  #trust: TrustState | null = null;
  readonly #auditSyslog = new AuditSyslog();
  readonly #providerChecks = new ProviderChecks();
  /** Resolves with the first keys. The service cannot start without them. */
  readonly #keys = Promise.withResolvers<ApiKeys>();
  #latestKeys: ApiKeys | null = null;
  /** Resolves with the first ranges of addresses. The service cannot start without them. */
  readonly #ranges = Promise.withResolvers<ClusterRanges>();
  #latestRanges: ClusterRanges | null = null;
  #opening: Promise<Listener | null> | null = null;
  #service: Promise<ApiService> | null = null;
  #running: ApiService | null = null;
  #members: FollowedMembers | null = null;
  #components: NodeComponents | null = null;
  #checking: Promise<string> | null = null;
  readonly #cluster: ApiCluster;
  readonly #certificate: ApiCertificate;
  readonly #metricsPort: MetricsPort;
  readonly #warnings = new LatestWarnings(
    async () => (await this.#running?.problems()) ?? [],
    warningsMilliseconds,
  );
  readonly #closed = new AbortController();
  /** Replaces the running service by one for another release. */
  #reopen: ((release: Release) => Promise<ApiService>) | null = null;
  #isClosed = false;
  #closing: Promise<void> | null = null;
  #timer: NodeJS.Timeout | undefined;
  readonly #sendingAway: NodeJS.Timeout;

  constructor(config: ConfigInForce, store: Store, log: Log, cluster: ApiCluster) {
    this.#cluster = cluster;
    this.#config = liveConfig(config);
    this.#auditSyslog.use(config);
    this.#providerChecks.use(config);
    this.#store = store;
    this.#log = log;
    this.#certificate = new ApiCertificate({
      dataDirectory: config.dataDirectory,
      own: () => ({
        names: [
          os.hostname(),
          `${os.hostname()}.local`,
          ...(this.#config.cluster.address ? [`${config.cluster.name}.local`] : []),
          ...config.api.names.filter((name) => isIP(name) === 0),
        ],
        addresses: [
          ...config.api.names.filter((name) => isIP(name) !== 0),
          ...[apiServiceAddress(this.#latestRanges?.services ?? null) ?? []].flat(),
          ...(this.#config.cluster.address ? [this.#config.cluster.address] : []),
          ...ownHosts(),
        ],
      }),
      sign: cluster.signCertificate,
      createRequest: cluster.createServingRequest,
      log,
      onChange: (certificate) => this.#renew(certificate),
    });
    this.#metricsPort = new MetricsPort({
      config: config.api,
      pods: () =>
        this.#components
          ?.node()
          ?.stats()
          ?.records.running()
          .map(({ pod }) => pod) ?? [],
      handle: (request) => this.#handle(request, 'handleMetricsPort'),
      upgrades: (...request) => this.#running?.upgrades(...request) === true,
    });
    this.#sendingAway = setInterval(() => {
      void this.#metricsPort.update();
      if (cluster.serving.obstacle !== null) void this.#opening?.then((listener) => listener?.sendAway());
    }, sendAwayMilliseconds);
  }

  /**
   * Opens the port with a member's credentials. If the port is open already, new connections use these
   * credentials.
   */
  use(credentials: Credentials): void {
    this.#credentials = credentials;
    this.#endRevoked();
    if (this.#isClosed || !this.#config.api.enabled) return;
    const certificate = this.#certificate.use(credentials);
    this.#opening ??= this.#open(certificate);
    this.#renew(certificate);
    this.#beginWhenReady();
  }

  #renew(certificate: ServerCertificate): void {
    void this.#opening?.then((listener) => listener?.renew(certificate));
    void this.#metricsPort.use(certificate);
  }

  takeKeys(keys: ApiKeys): void {
    this.#latestKeys = keys;
    this.#keys.resolve(keys);
    this.#endRevoked();
  }

  takeRanges(ranges: ClusterRanges): void {
    this.#latestRanges = ranges;
    this.#ranges.resolve(ranges);
    this.#beginWhenReady();
  }

  takeConfig(config: LiveConfig): void {
    this.#config = config;
    this.#endRevoked();
    this.#auditSyslog.use(config);
    this.#providerChecks.use(config);
    this.#components?.runner.update();
  }

  #endRevoked(): void {
    if (this.#credentials === null) return;
    const before = this.#trust;
    const signingKeys = this.#latestKeys?.serviceAccounts ?? [];
    this.#trust = { config: this.#config, credentials: this.#credentials, signingKeys };
    const isRevoked = before && findRevoked(before, this.#trust, (id) => Boolean(this.#members?.member(id)));
    if (isRevoked) void this.#opening?.then((listener) => listener?.disconnect(isRevoked));
  }

  /**
   * Starts the service when the credentials and the ranges of addresses are known. Does not wait
   * for the first request, because this node's controllers must take part in their leader election.
   */
  #beginWhenReady(): void {
    const isReady = this.#credentials !== null && this.#latestRanges !== null;
    if (!isReady || this.#isClosed || !this.#config.api.enabled) return;
    this.#load().catch((error: unknown) => {
      if (!this.#isClosed) this.#log.error(`The Kubernetes API cannot be served: ${String(error)}`);
    });
  }

  /** Answers the administration methods of the API and the components. Returns null for other methods. */
  answer(call: AdminCall): Promise<unknown> | null {
    const owners = components.filter(({ methods }) => methods?.some((method) => method === call.method));
    const owner = owners.find(({ isEnabled }) => isEnabled?.(this.#config)) ?? owners[0];
    const early = owner?.earlyMethods?.some((method) => method === call.method) ? this.#components : null;
    if (owner !== undefined) return (early ?? this.#started().components).runner.answer(owner.name, call);
    return dispatch(
      {
        logs: (params) => answerAuditLog(this.#config, params),
        'support.report': ({ part }) => this.#started().service.supportReport(part),
        addons: async () =>
          (await import('../addons/serve-addons.ts')).listAddons(
            this.#components ?? this.#started().components,
          ),
        'addons.cleanUp': async (params) =>
          (await import('../addons/serve-addons.ts')).cleanUpAddon(this.#started().components, params),
        'kubernetes.check': () => this.#started().service.checkUpgrade(),
        'containers.check': () => this.#checkContainers(),
      },
      call,
    );
  }

  /** Throws `AdminRefusal` until the API has started. */
  #started(): { readonly service: ApiService; readonly components: NodeComponents } {
    if (this.#running && this.#components) return { service: this.#running, components: this.#components };
    if (!this.#config.api.enabled)
      throw new AdminRefusal(
        'disabled',
        'This machine does not serve the Kubernetes API: set api.enabled to true, or ask another machine.',
      );
    throw new AdminRefusal(
      'unavailable',
      'This machine does not serve the Kubernetes API at the moment: try again, or ask another machine.',
    );
  }

  /** Starts and removes a container. Concurrent calls share one check. */
  async #checkContainers(): Promise<ContainerCheck> {
    const { node, api } = this.#config;
    if (node.containers === 'off' || node.witness || !api.enabled) return { kind: 'off' };
    const { checkContainers } = await import('../../components/containers/container-check.ts');
    this.#checking ??= checkContainers(this.#config, {
      node: this.#components?.node() ?? null,
      problem: this.#components?.problem() ?? 'the node agent has not started',
      hasQuorum: this.#cluster.serving.obstacle === null,
    }).finally(() => {
      this.#checking = null;
    });
    const problem = await this.#checking;
    return problem === '' ? { kind: 'started' } : { kind: 'failed', problem };
  }

  /** Returns the problems for `trivet status`. Without a leader, there are only those about this node. */
  async problems(status: ClusterStatus): Promise<Warned> {
    const runner = this.#components?.runner;
    const hasLeader = status.leader !== null;
    const [ofApi, due = []] = await Promise.all([
      hasLeader ? this.#warnings.get() : [],
      runner?.get('problems')?.due(hasLeader ? warningsMilliseconds : 0),
    ]);
    const found = [
      ...ofApi,
      ...(runner?.problems() ?? []),
      ...this.#metricsPort.warnings().map((text) => problemOf('MetricsPortClosed', thisNode, text)),
      ...this.#auditSyslog.warnings().map((text) => problemOf('LogNotForwarded', 'Log audit', text)),
      ...this.#providerChecks.problems(),
    ];
    return showProblems(status, found, due);
  }

  failingComponents(): readonly string[] {
    return this.#components?.runner.failing() ?? [];
  }

  addonStates() {
    return this.#components?.runner.addonStates() ?? {};
  }

  close(): Promise<void> {
    this.#closing ??= this.#end();
    return this.#closing;
  }

  async #end(): Promise<void> {
    this.#isClosed = true;
    this.#closed.abort();
    this.#auditSyslog.close();
    this.#providerChecks.close();
    clearTimeout(this.#timer);
    clearInterval(this.#sendingAway);
    this.#certificate.close();
    const listener = await this.#opening;
    await listener?.close();
    await this.#metricsPort.close();
    await Promise.all([
      this.#components?.runner.close(),
      within(closingMilliseconds, Promise.resolve(this.#running?.close())),
    ]);
    this.#members?.close();
  }

  async #open(certificate: ServerCertificate): Promise<Listener | null> {
    const { openListener } = await import('../../kubernetes/apiserver/http/listener.ts');
    const { address, port } = this.#config.api;
    let quietUntil = 0;
    const onEvicted = (client: string): void => {
      if (monotonicNow() < quietUntil) return;
      quietUntil = monotonicNow() + evictionLogMilliseconds;
      this.#log.warn(
        { address: client },
        'the Kubernetes API closes connections of this client, because they hold too much memory',
      );
    };
    try {
      const listener = await openListener({
        address,
        port,
        certificate,
        handle: (request) => this.#handle(request, 'handle'),
        upgrades: (...request) => this.#running?.upgrades(...request) === true,
        onEvicted,
      });
      this.#log.info({ port: listener.port }, 'the Kubernetes API listens');
      return listener;
    } catch (error) {
      // Do not end the agent, because the node still does its work for the cluster.
      this.#log.error(
        `The Kubernetes API cannot listen on port ${port} of ${address}: ${(error as Error).message}. Stop the program that uses the port, or choose another one (api.port). The agent tries again.`,
      );
      this.#timer = setTimeout(() => {
        this.#opening = null;
        if (this.#credentials !== null) this.use(this.#credentials);
      }, tryAgainMilliseconds);
      return null;
    }
  }

  /**
   * Answers 503 if the service does not start in time. A node that has just joined its cluster needs some
   * time to get the keys.
   */
  async #handle(request: HttpRequest, handler: 'handle' | 'handleMetricsPort'): Promise<HttpAnswer> {
    const service = await within(startLimitMilliseconds, this.#load());
    if (service !== null) return await service[handler](request);
    const text =
      'This node does not know the keys and addresses of the Kubernetes API yet: try again, or ask another node.\n';
    const headers = { 'content-type': 'text/plain; charset=utf-8', 'retry-after': '1' };
    return { code: 503, headers, body: [Buffer.from(text)] };
  }

  #load(): Promise<ApiService> {
    this.#service ??= this.#begin();
    return this.#service;
  }

  async #begin(): Promise<ApiService> {
    const [{ openApiService }, { startComponents }] = await Promise.all([
      import('./service.ts'),
      import('./node-components.ts'),
    ]);
    const firstRanges = await this.#ranges.promise;
    const ranges = (): ClusterRanges => this.#latestRanges ?? firstRanges;
    if (this.#isClosed) throw new Error('the agent is stopping');
    const releaseKnown = followRelease({
      store: this.#store,
      dataDirectory: this.#config.dataDirectory,
      log: this.#log,
      signal: this.#closed.signal,
      onRelease: (release) => this.#takeRelease(release),
    });
    this.#members = followMembers(this.#cluster.view, () => ranges().services);
    const started = startComponents(
      {
        config: () => this.#config,
        store: this.#store,
        serving: this.#cluster.serving,
        members: this.#members,
        status: this.#cluster.status,
        credentials: () => this.#credentials as Credentials,
        ranges,
        log: this.#log,
      },
      () => this.#metricsPort.port,
    );
    this.#components = started;
    const [first] = await Promise.all([this.#keys.promise, within(releaseMilliseconds, releaseKnown)]);
    if (this.#isClosed) throw new Error('the agent is stopping');
    const open = (): ApiService => {
      const ending = new AbortController();
      const cluster = { ...this.#cluster, serving: endingServing(this.#cluster.serving, ending.signal) };
      const service = openApiService({
        keys: () => this.#latestKeys ?? first,
        components: started,
        cluster,
        loadMilliseconds,
      });
      this.#running = service;
      this.#reopen = async (release) => {
        if (release === servedRelease()) return service;
        ending.abort();
        await within(closingMilliseconds, service.close());
        serveRelease(release);
        this.#log.info({ release }, 'this node now serves another release of Kubernetes');
        return this.#isClosed ? service : open();
      };
      return service;
    };
    return open();
  }

  /** The components, and so the pods, keep running. Requests wait for the new service. */
  #takeRelease(release: Release): void {
    if (this.#reopen === null) serveRelease(release);
    else this.#service = this.#load().then(() => this.#reopen!(release));
  }
}
