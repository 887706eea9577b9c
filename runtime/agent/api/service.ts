/**
 * Assembles the Kubernetes API of this node: the registry, the kinds, access, controllers and the cluster's
 * data.
 */

import type { RolloutAnswer } from '../../admin/protocol.ts';
import { realClock, timeOf } from '../../base/clock.ts';
import { type AddressRange, readAddressRange } from '../../base/cluster-network.ts';
import type { Log } from '../../base/logging/log.ts';
import type { ApiKeys } from '../../cluster/keys/api-keys.ts';
import { leaderLeases } from '../../cluster/members/features.ts';
import type { ClusterRanges } from '../../cluster/network/ranges-record.ts';
import { openManifests } from '../../components/manifests/open-manifests.ts';
import type { RolloutParams } from '../../components/rollout/requests.ts';
import type { ConfigInForce } from '../../config/cluster-settings.ts';
import { realClock as storeClock } from '../../datastore/clock.ts';
import { compactHistory } from '../../datastore/etcd/compact-history.ts';
import { askStore, type Serving } from '../../datastore/etcd/serving-condition.ts';
import { openExclusiveLease } from '../../datastore/exclusive-lease.ts';
import type { Store } from '../../datastore/store.ts';
import { readGenerated, typesFile } from '../../kubernetes/api/schemas/generated-files.ts';
import { Registry } from '../../kubernetes/api/schemas/registry.ts';
import { ApiError } from '../../kubernetes/api/status.ts';
import { webhookCaller } from '../../kubernetes/apiserver/custom-resources/conversion/call-webhook.ts';
import { openCustomKinds } from '../../kubernetes/apiserver/custom-resources/custom-kinds.ts';
import { settleDefinitions } from '../../kubernetes/apiserver/custom-resources/settle-definitions.ts';
import {
  realDependencies,
  type WriteDependencies,
} from '../../kubernetes/apiserver/handlers/dependencies.ts';
import { openKinds } from '../../kubernetes/apiserver/handlers/kinds.ts';
import { type ApiServer, apiServer } from '../../kubernetes/apiserver/http/api-server.ts';
import type { HealthCheck } from '../../kubernetes/apiserver/http/health-routes.ts';
import { convertStored } from '../../kubernetes/apiserver/kinds/convert.ts';
import { strategiesIn } from '../../kubernetes/apiserver/kinds/strategies.ts';
import { measureAccess } from '../../kubernetes/apiserver/metrics/access-metrics.ts';
import { measureHealth } from '../../kubernetes/apiserver/metrics/health-metrics.ts';
import { measureQueues } from '../../kubernetes/apiserver/metrics/queue-metrics.ts';
import { writeMetrics } from '../../kubernetes/apiserver/metrics/write-metrics.ts';
import { builtInGroupVersions } from '../../kubernetes/apiserver/resources/built-in.ts';
import { encryptingStore } from '../../kubernetes/apiserver/storage/encryption/encrypting-store.ts';
import { keepEncrypted } from '../../kubernetes/apiserver/storage/encryption/keep-encrypted.ts';
import { subresources } from '../../kubernetes/apiserver/subresources/all.ts';
import { apiClient } from '../../kubernetes/client/api-client.ts';
import { masterUser } from '../../kubernetes/client/open-context.ts';
import { reportUnreachable } from '../../kubernetes/controllers/api-services/report-unreachable.ts';
import type { CertificateSigner } from '../../kubernetes/controllers/certificates/signer.ts';
import { startNodeAgentApi } from '../../kubernetes/controllers/nodes/own-node.ts';
import { startControllers } from '../../kubernetes/controllers/start-controllers.ts';
import { startWorkloads } from '../../kubernetes/controllers/start-workloads.ts';
import { type AgentPagesOptions, answerAgentPage } from '../../kubernetes/node/connections/agent-pages.ts';
import {
  type PodConnectionsOptions,
  podConnections,
} from '../../kubernetes/node/connections/pod-connections.ts';
import { proxies } from '../../kubernetes/node/connections/proxies.ts';
import { runScheduler } from '../../kubernetes/scheduler/run-scheduler.ts';
import { logUnits } from '../../machine/journal/read-journal.ts';
import type { Credentials } from '../../peers/trust.ts';
import { answerLogs } from '../administration/device-log.ts';
import type { ApiSettings } from '../core/core-protocol.ts';
import { explainRestart, readBoot } from '../unplanned-restart.ts';
import { openApiAccess } from './access.ts';
import { openApiAggregation } from './aggregation.ts';
import { openApiMiddleware } from './around.ts';
import { candidateIdentity, isLostHolder } from './candidate-identity.ts';
import { componentStatuses } from './components.ts';
import type { Containers } from './containers.ts';
import { openForwarding, portOfNode } from './forwarding.ts';
import { kubernetesVersion } from './kubernetes-version.ts';
import { fetchOnThread } from './manifests-thread.ts';
import type { ClusterView, FollowedMembers } from './members.ts';
import { openApiMetrics } from './metrics.ts';
import { settingsWarnings } from './node-observation.ts';
import { policyChecker } from './policy-types.ts';
import { identityHeadersOf } from './providers.ts';
import { tellRestart } from './restart-event.ts';
import { resolveServices } from './service-addresses.ts';
import { supportReport } from './support-reports.ts';
import { openUpdates, readImage } from './updates.ts';

export interface ApiService extends ApiServer {
  /** Answers an operator's request about the updates of the cluster. */
  serveRollout(params: RolloutParams): Promise<RolloutAnswer>;
  /** Returns full sentences about failed updates, and about manifests and settings that are not applied. */
  warnings(): Promise<readonly string[]>;
  /** Returns a part of the support bundle. */
  supportReport(part: unknown): Promise<string>;
  close(): Promise<void>;
}

export interface ApiServiceOptions {
  readonly config: ConfigInForce;
  readonly store: Store;
  readonly log: Log;
  /** The credentials in force. */
  readonly credentials: () => Credentials;
  readonly keys: () => ApiKeys;
  /** The cluster's settings in force. */
  readonly settings: () => ApiSettings;
  /** The cluster's ranges of addresses. */
  readonly ranges: () => ClusterRanges;
  readonly cluster: ApiCluster;
  readonly members: FollowedMembers;
  readonly containers: Containers;
  /** How long this machine took to load the agent's code, as a measure of its speed. */
  readonly loadMilliseconds: number;
}

/** The functions of the node's core that the API needs. */
export interface ApiCluster {
  readonly view: () => Promise<ClusterView>;
  readonly signCertificate: CertificateSigner;
  readonly serving: Serving;
}

export function openApiService(options: ApiServiceOptions): ApiService {
  const { config, log, credentials, keys, cluster, ranges, members, containers } = options;
  const encryption = { store: options.store, prefixes: encryptedPrefixes, keys: () => keys().secrets };
  const store = encryptingStore({
    ...encryption,
    onUnreadable: (sentence) => log.error(`${sentence} (to delete it: trivet kv del)`),
  });
  const { nowMilliseconds } = members;
  const dependencies: WriteDependencies = { ...realDependencies, now: () => timeOf(nowMilliseconds()) };
  const registry = new Registry(readGenerated(typesFile).toString('utf8'));
  const groupVersions = builtInGroupVersions;
  const strategyOf = strategiesIn(() => serviceRangeOf(ranges()));
  const builtIn = openKinds({ registry, store, groupVersions, strategyOf, convert: convertStored });
  const callWebhook = webhookCaller(resolveServices(builtIn));
  const kinds = openCustomKinds({ registry, store, builtIn, callWebhook });
  const settling = settleDefinitions({
    kinds,
    dependencies,
    onFault: (error) =>
      log.warn({ error: String(error) }, 'could not process custom resource definitions yet'),
  });
  const operatorKeys = new Set(config.operators.map(({ key }) => key));
  const access = openApiAccess({
    registry,
    store,
    log,
    kinds,
    dependencies,
    credentials,
    keys,
    operatorKeys,
    evictAfterSeconds: () => options.settings().evictAfterSeconds,
    config: config.api,
    nodeName: members.nodeName,
    nowMilliseconds,
  });
  const middleware = openApiMiddleware({ config, store, kinds, registry, log, nowMilliseconds });
  const measured = measureAccess(access);
  const queues = measureQueues();
  const health = measureHealth();
  const aggregation = openApiAggregation({
    store,
    kinds,
    keys,
    credentials,
    onUnreachable: (name) => void reportFailure(name),
  });
  const forwarding = openForwarding({
    credentials,
    hostOf: members.hostOf,
    portOf: portOfNode(kinds),
  });
  const nodeName = (): string | null => members.member(credentials().nodeId)?.name ?? null;
  const ofPods: PodConnectionsOptions = {
    nodeName,
    local: () => containers.node?.localPods() ?? null,
    forward: forwarding.forward,
  };
  const agentPages = (): AgentPagesOptions => ({
    server,
    nodeName,
    problem: containers.problem,
    logs: Object.keys(logUnits),
    sharedUpdate: updates.share,
    readLog: async (unit, lines) => (await answerLogs(config, { unit, lines })).text,
  });
  const identity = candidateIdentity(credentials().nodeId, dependencies.makeUid());
  const isLost = (holder: string): boolean => isLostHolder(holder, identity, members.known());
  const lockOf = (name: string) => openExclusiveLease({ store: options.store, name, identity, isLost });
  const claims = { controllers: lockOf('controllers'), workloads: lockOf('workloads') };
  const usesClaims = (): boolean => members.hasFeature(leaderLeases);
  const server = apiServer({
    registry,
    store,
    kinds,
    access: measured.access,
    dependencies,
    random: Math.random,
    metrics: openApiMetrics(store, kinds, [...middleware.metrics, ...measured.metrics, ...queues.metrics]),
    slis: { write: writeMetrics(health.metrics, false), meter: health.meter },
    health: healthChecks(store, cluster.serving),
    connections: {
      ...podConnections(ofPods),
      ...proxies({
        ...ofPods,
        addresses: () => members.member(credentials().nodeId)?.addresses ?? [],
        isOnline: members.isOnline,
        identityHeaders: identityHeadersOf(config.api),
        askAgent: (path, request) => answerAgentPage(agentPages(), path, request),
        random: Math.random,
      }),
    },
    special: {
      ...access.special,
      ...subresources,
      ...componentStatuses({ kinds, askStore: () => askStore(store), claims, usesClaims }),
    },
    serving: cluster.serving,
    aggregation,
    documents: access.issuerDocuments,
    version: kubernetesVersion(),
    ownAddress: () => `127.0.0.1:${config.api.port}`,
    around: middleware.around,
    onFault: (error, { method, path }) => {
      const fault = error instanceof Error ? error.stack : String(error);
      log.error(
        { method, path, fault },
        'a request to the Kubernetes API failed because of an error in the server',
      );
    },
  });
  const clock = { ...realClock, wallNow: nowMilliseconds };
  const check = aggregation.forControllers.checkApiService;
  const reportFailure = reportUnreachable({ server, log, clock, check });
  const controllers = startControllers({
    server,
    log,
    rootCa: () => credentials().caCertificate,
    identity,
    claim: () => (usesClaims() ? claims.controllers : null),
    kubernetesService: () => members.service(config.api.port),
    members: containers.members,
    loadMilliseconds: options.loadMilliseconds,
    clock,
    accountTokens: access.accountTokens,
    certificates: cluster.signCertificate,
    meterOf: queues.meterOf,
    ...aggregation.forControllers,
    checkPolicy: policyChecker(registry, kinds),
  });
  const manifests = openManifests({
    server,
    clock,
    log,
    isImage: readImage() !== null,
    sources: config.base.manifests.sources,
    clusterSources: () => options.settings().manifestSources,
    fetchSource: fetchOnThread(),
  });
  const updates = openUpdates({
    server,
    config,
    cluster: members.cluster,
    settings: options.settings,
    nodeName,
    manifests: manifests.hash,
    clock,
    log,
  });
  const workloads = startWorkloads({
    server,
    log,
    clock,
    identity,
    isTimeAgreed: members.isTimeAgreed,
    members: containers.members,
    loadMilliseconds: options.loadMilliseconds,
    podRange: () => ranges().pods,
    claim: () => (usesClaims() ? claims.workloads : null),
    meterOf: queues.meterOf,
    runMore: (context, tracked) => {
      runScheduler(context, tracked, () => options.settings().scheduler);
      updates.lead(context, tracked);
      manifests.lead(context, tracked);
    },
  });
  const stopEncrypting = keepEncrypted({
    ...encryption,
    isOurTurn: controllers.isLeading,
    onDone: (done, key) => log.info({ ...done, key }, 'secrets were encrypted again with the key in force'),
  });
  const ownNode = startNodeAgentApi({ server, log, clock, observe: containers.observe });
  containers.connect({ server, tokenKeyIds: access.tokenKeyIds, onChange: () => ownNode.reportNow() });
  const closing = new AbortController();
  const { dataDirectory } = config;
  const client = apiClient({ server, user: masterUser, userAgent: 'trivet' });
  const explain = () => explainRestart(dataDirectory, readBoot(), nowMilliseconds());
  void tellRestart({ client, nodeName, bootId: readBoot().id, explain, clock, signal: closing.signal });
  // Only an external etcd needs this: the embedded datastore compacts its history by itself.
  const stopCompacting = config.datastore.etcd ? compactHistory(options.store, storeClock) : () => {};
  return {
    ...server,
    serveRollout: updates.serve,
    warnings: async () => [
      ...(await Promise.all([updates.warnings(), manifests.warnings()])).flat(),
      ...settingsWarnings(config.dataDirectory, config.node),
    ],
    supportReport: (part) =>
      supportReport({ client, dataDirectory, use: containers.node?.use() ?? null }, part),
    close: async () => {
      closing.abort();
      stopCompacting();
      updates.stop();
      manifests.stop();
      await Promise.all([controllers.stop(), workloads.stop(), ownNode.stop(), stopEncrypting()]);
      forwarding.close();
      aggregation.close();
      await settling.close();
      kinds.close();
      access.close();
      await middleware.close();
    },
  };
}

/** Throws `ApiError` while the cluster has no addresses for Services. */
function serviceRangeOf({ services, problem }: ClusterRanges): AddressRange {
  const range = readAddressRange(services ?? '');
  if (range === null) throw new ApiError('ServiceUnavailable', problem);
  return range;
}

/** Objects below these prefixes are encrypted in the store. */
const encryptedPrefixes = ['/registry/secrets/'];

/** Returns the health checks. If kube-apiserver has the same check, the name is the same, too. */
function healthChecks(store: Store, serving: Serving): readonly HealthCheck[] {
  const has = async (key: string): Promise<void> => {
    const { items } = await store.range({ key: Buffer.from(key) }, { serializable: true });
    if (items.length === 0) throw new Error('not finished');
  };
  const always = async (): Promise<void> => {};
  return [
    { name: 'ping', readinessOnly: false, run: always },
    // Writing to the log cannot block, so this check always succeeds.
    { name: 'log', readinessOnly: false, run: always },
    { name: 'etcd', alias: 'datastore', readinessOnly: true, run: () => checkServing(serving, store) },
    ...[
      ['rbac/bootstrap-roles', '/registry/clusterroles/cluster-admin'] as const,
      [
        'scheduling/bootstrap-system-priority-classes',
        '/registry/priorityclasses/system-node-critical',
      ] as const,
      ['start-system-namespaces-controller', '/registry/namespaces/kube-system'] as const,
    ].map(([name, key]) => ({ name: `poststarthook/${name}`, readinessOnly: true, run: () => has(key) })),
  ];
}

/** Rejects while this node cannot serve. */
async function checkServing({ obstacle }: Serving, store: Store): Promise<void> {
  if (obstacle !== null) throw new Error(obstacle);
  await askStore(store);
}
