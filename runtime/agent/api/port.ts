/**
 * The port of a member's Kubernetes API. The API service on this port starts when the node knows the
 * cluster's keys.
 */

import { isIP } from 'node:net';
import { os } from '../../base/host/system.ts';
import { clearInterval, monotonicNow, setInterval } from '../../base/host/time.ts';
import type { Log } from '../../base/logging/log.ts';
import { problemOf, thisNode } from '../../base/problems/problem.ts';
import { within } from '../../base/within.ts';
import { apiServiceAddress } from '../../cluster/certificates/api-names.ts';
import type { ApiKeys } from '../../cluster/keys/api-keys.ts';
import type { ClusterRanges } from '../../cluster/network/ranges-record.ts';
import { type FollowedMembers, followMembers } from '../../components/nodes/members.ts';
import type { ConfigInForce } from '../../config/cluster-settings.ts';
import { type LiveConfig, liveConfig } from '../../config/live-config.ts';
import type { Store } from '../../datastore/store.ts';
import type { HttpAnswer, HttpRequest } from '../../kubernetes/apiserver/http/exchange.ts';
import type { ServerCertificate } from '../../kubernetes/apiserver/http/listener.ts';
import { ownHosts } from '../../peers/own-hosts.ts';
import type { Credentials } from '../../peers/trust.ts';
import { ApiAdministration } from './api-administration.ts';
import { ApiListener } from './api-listener.ts';
import { ApiProblems } from './api-problems.ts';
import { AuditSyslog } from './audit/audit-syslog.ts';
import { ApiCertificate } from './certificate.ts';
import { limitManagementClients, type ManagementClients } from './management-clients.ts';
import { MetricsPort } from './metrics-port.ts';
import type { NodeComponents } from './node-components.ts';
import { preloadCode } from './preload.ts';
import { findRevoked, type TrustState } from './revocations.ts';
import type { ApiCluster, ApiService } from './service.ts';
import type { ServingNode } from './serving-node.ts';

/**
 * While this node cannot serve, it disconnects its clients at this interval, so that they connect to another
 * node. A load balancer alone would notice the problem only after a while.
 */
const sendAwayMilliseconds = 5_000;
/**
 * Wait at most this long until the API service has closed. Closing may hang if the cluster does not answer.
 */
const closingMilliseconds = 2_000;
/** A request waits at most this long until the service has started. */
const startLimitMilliseconds = 10_000;

/** The time since the process began. The agent loads this file with the rest of its code, when it starts. */
const loadMilliseconds = monotonicNow();

export class ApiPort {
  #config: LiveConfig;
  readonly #store: Store;
  readonly #log: Log;
  #credentials: Credentials | null = null;
  #trust: TrustState | null = null;
  readonly #auditSyslog = new AuditSyslog();
  /** Resolves with the first keys. The service cannot start without them. */
  readonly #keys = Promise.withResolvers<ApiKeys>();
  #latestKeys: ApiKeys | null = null;
  /** Resolves with the first ranges of addresses. The service cannot start without them. */
  readonly #ranges = Promise.withResolvers<ClusterRanges>();
  #latestRanges: ClusterRanges | null = null;
  #service: Promise<ApiService> | null = null;
  /** A value of `#service` that has resolved. Requests need no timer to wait for it. */
  #loaded: Promise<ApiService> | null = null;
  #running: ApiService | null = null;
  #members: FollowedMembers | null = null;
  #components: NodeComponents | null = null;
  readonly #listener: ApiListener;
  readonly administration: ApiAdministration;
  readonly problems: ApiProblems;
  readonly #cluster: ApiCluster;
  readonly #certificate: ApiCertificate;
  readonly #metricsPort: MetricsPort;
  readonly #clients: ManagementClients;
  /** Whether the rules for `node.managementFrom` allow the ports to open. */
  #mayOpen: boolean;
  readonly #closed = new AbortController();
  #closing: Promise<void> | null = null;
  readonly #sendingAway: NodeJS.Timeout;

  constructor(config: ConfigInForce, store: Store, log: Log, cluster: ApiCluster) {
    this.#cluster = cluster;
    this.#config = liveConfig(config);
    this.#auditSyslog.use(config);
    this.#store = store;
    this.#log = log;
    const node: ServingNode = {
      config: () => this.#config,
      components: () => this.#components,
      service: () => this.#running,
      hasQuorum: () => cluster.serving.obstacle === null,
    };
    this.#clients = limitManagementClients(node.config, cluster.view, log, this.#closed.signal);
    this.#mayOpen = this.#clients.ready === null;
    void this.#clients.ready?.then(() => {
      this.#mayOpen = true;
      if (this.#credentials) this.use(this.#credentials);
    });
    this.administration = new ApiAdministration(node);
    this.problems = new ApiProblems(node, () => [
      ...this.#clients.problems(),
      ...this.#metricsPort.warnings().map((text) => problemOf('MetricsPortClosed', thisNode, text)),
      ...this.#auditSyslog.warnings().map((text) => problemOf('LogNotForwarded', 'Log audit', text)),
    ]);
    this.problems.providers.use(config);
    this.#listener = new ApiListener({
      config: () => this.#config.api,
      handle: (request) => this.#handle(request, 'handle'),
      upgrades: (...request) => this.#running?.upgrades(...request) === true,
      onRetry: () => this.#credentials && this.use(this.#credentials),
      log,
    });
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
      if (cluster.serving.obstacle !== null) this.#listener.whenOpen((listener) => listener.sendAway());
    }, sendAwayMilliseconds);
    if (config.api.enabled) void preloadCode(this.#config, this.#closed.signal);
  }

  /**
   * Opens the port with a member's credentials. If the port is open already, new connections use these
   * credentials.
   */
  use(credentials: Credentials): void {
    this.#credentials = credentials;
    this.#endRevoked();
    if (this.#closed.signal.aborted || !this.#mayOpen || !this.#config.api.enabled) return;
    const certificate = this.#certificate.use(credentials);
    this.#listener.open(certificate);
    this.#renew(certificate);
    this.#beginWhenReady();
  }

  #renew(certificate: ServerCertificate): void {
    this.#listener.whenOpen((listener) => listener.renew(certificate));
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
    this.problems.providers.use(config);
    this.#components?.runner.update();
  }

  #endRevoked(): void {
    if (this.#credentials === null) return;
    const before = this.#trust;
    const signingKeys = this.#latestKeys?.serviceAccounts ?? [];
    this.#trust = { config: this.#config, credentials: this.#credentials, signingKeys };
    const isRevoked = before && findRevoked(before, this.#trust, (id) => Boolean(this.#members?.member(id)));
    if (isRevoked) this.#listener.whenOpen((listener) => listener.disconnect(isRevoked));
  }

  /**
   * Starts the service when the credentials and the ranges of addresses are known. Does not wait
   * for the first request, because this node's controllers must take part in their leader election.
   */
  #beginWhenReady(): void {
    const isReady = this.#mayOpen && this.#credentials !== null && this.#latestRanges !== null;
    if (!isReady || this.#closed.signal.aborted || !this.#config.api.enabled) return;
    this.#load().catch((error: unknown) => {
      if (!this.#closed.signal.aborted)
        this.#log.error(`The Kubernetes API cannot be served: ${String(error)}`);
    });
  }

  close(): Promise<void> {
    this.#closing ??= this.#end();
    return this.#closing;
  }

  async #end(): Promise<void> {
    this.#closed.abort();
    this.#auditSyslog.close();
    this.problems.providers.close();
    clearInterval(this.#sendingAway);
    this.#certificate.close();
    await this.#listener.close();
    await this.#metricsPort.close();
    await Promise.all([
      this.#components?.runner.close(),
      within(closingMilliseconds, Promise.resolve(this.#running?.close())),
    ]);
    this.#members?.close();
  }

  /**
   * Answers 503 if the service does not start in time. A node that has just joined its cluster needs some
   * time to get the keys.
   */
  async #handle(request: HttpRequest, handler: 'handle' | 'handleMetricsPort'): Promise<HttpAnswer> {
    const loading = this.#load();
    const service = await (loading === this.#loaded ? loading : within(startLimitMilliseconds, loading));
    if (service !== null) {
      this.#loaded = loading;
      return await service[handler](request);
    }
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
    if (this.#closed.signal.aborted) throw new Error('the agent is stopping');
    this.#members = followMembers(this.#cluster.view, () => ranges().services);
    const isAlone = this.#cluster.view().then(
      ({ nodes }) => nodes.length === 1,
      () => false,
    );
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
      this.#cluster.readSettings,
      { isNew: this.#cluster.isNew, isAlone, loadMilliseconds },
    );
    this.#components = started;
    const first = await this.#keys.promise;
    if (this.#closed.signal.aborted) throw new Error('the agent is stopping');
    this.#running = openApiService({
      keys: () => this.#latestKeys ?? first,
      components: started,
      cluster: this.#cluster,
      loadMilliseconds,
    });
    return this.#running;
  }
}
