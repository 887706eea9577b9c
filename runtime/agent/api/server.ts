/** Assembles the API server of this node: storage, access, aggregation and connections. */

import { shutdownPath } from '../../admin/site-shutdown.ts';
import { randomFraction } from '../../base/host/random.ts';
import type { ApiKeys } from '../../cluster/keys/api-keys.ts';
import { mayReplicate } from '../../components/storage/default-class/may-replicate.ts';
import { floatingAddresses } from '../../config/addons/address-pool.ts';
import { askStore, type Serving } from '../../datastore/etcd/serving-condition.ts';
import { type ApiServerOptions, apiServer } from '../../kubernetes/apiserver/http/api-server.ts';
import { nested } from '../../kubernetes/apiserver/http/around.ts';
import { measureAccess } from '../../kubernetes/apiserver/metrics/access-metrics.ts';
import { measureHealth } from '../../kubernetes/apiserver/metrics/health-metrics.ts';
import { measureQueues } from '../../kubernetes/apiserver/metrics/queue-metrics.ts';
import { writeMetrics } from '../../kubernetes/apiserver/metrics/write-metrics.ts';
import { subresources } from '../../kubernetes/apiserver/subresources/all.ts';
import { apiClient } from '../../kubernetes/client/api-client.ts';
import { masterUser } from '../../kubernetes/client/open-context.ts';
import { reportUnreachable } from '../../kubernetes/controllers/api-services/report-unreachable.ts';
import { kubeletRequests } from '../../kubernetes/node/connections/kubelet-requests.ts';
import { withRecentTokens } from '../../kubernetes/node/connections/recent-tokens.ts';
import { withMetricsApi } from '../../kubernetes/node/metrics-api/group.ts';
import { openApiAccess } from './access.ts';
import { openApiAggregation } from './aggregation.ts';
import { openApiMiddleware } from './around.ts';
import { componentStatuses } from './component-statuses.ts';
import { openConnections } from './connections.ts';
import { dashboardLinks } from './dashboard-links.ts';
import { healthChecks } from './health-checks.ts';
import { kubernetesVersion } from './kubernetes-version.ts';
import { openMetricPages } from './metric-pages.ts';
import { openApiMetrics } from './metrics.ts';
import type { NodeComponents } from './node-components.ts';
import { serveShutdown } from './shutdown-path.ts';
import { openApiStorage } from './storage.ts';

export type OpenServer = ReturnType<typeof openServer>;

export function openServer(components: NodeComponents, keys: () => ApiKeys, serving: Serving) {
  const { services, candidate } = components;
  const { credentials, members, clock, log } = services;
  const { nowMilliseconds } = members;
  const config = services.config();
  const storage = openApiStorage(services, keys);
  const { registry, store, kinds, dependencies } = storage;
  const access = openApiAccess({
    registry,
    store,
    log,
    kinds,
    dependencies,
    credentials,
    keys,
    team: () => services.config().team,
    hasLoadBalancer: () => services.config().addons['load-balancer']?.enabled === true,
    mayReplicate: () => mayReplicate(services),
    addressPool: () => floatingAddresses(services.config()).pool,
    reservedPorts: services.reservedPorts,
    evictAfterSeconds: () => services.config().cluster.evictAfterSeconds,
    config: () => services.config().api,
    nodeName: members.nodeName,
    nowMilliseconds,
  });
  const middleware = openApiMiddleware({
    config: services.config,
    store,
    kinds,
    registry,
    log,
    nowMilliseconds,
  });
  const measured = measureAccess(access);
  const authenticateForShutdown = withRecentTokens(
    measured.access.authenticate,
    () => serving.obstacle === null,
  );
  const queues = measureQueues();
  const health = measureHealth();
  const aggregation = openApiAggregation({
    store,
    kinds,
    keys,
    credentials,
    onUnreachable: (name) => void reportFailure(name),
  });
  const connections = openConnections(components, kinds, openMetricPages(components, queues.metrics));
  const { lockOf } = candidate;
  const locks = { controllers: lockOf('controllers'), workloads: lockOf('workloads') };
  const onFault: ApiServerOptions['onFault'] = (error, { method, path }) => {
    const fault = error instanceof Error ? error.stack : String(error);
    log.error(
      { method, path, fault },
      'a request to the Kubernetes API failed because of an error in the server',
    );
  };
  const client = apiClient({ server: services.server, user: masterUser, userAgent: 'trivet-metrics' });
  const server = apiServer({
    registry,
    store,
    kinds,
    access: {
      ...measured.access,
      // The quorum may be gone by the time that a UPS runs out.
      authenticate: (request) =>
        (request.path === shutdownPath ? authenticateForShutdown : measured.access.authenticate)(request),
    },
    dependencies,
    random: randomFraction,
    metrics: openApiMetrics(store, kinds, [...middleware.metrics, ...measured.metrics, ...queues.metrics]),
    slis: { write: writeMetrics(health.metrics, false), meter: health.meter },
    health: healthChecks(store, serving),
    connections: connections.handlers,
    special: {
      ...access.special,
      ...subresources,
      ...componentStatuses({ askStore: () => askStore(store), locks }),
    },
    serving,
    aggregation: withMetricsApi(aggregation, { registry, client, isOnline: members.isOnline }),
    documents: access.issuerDocuments,
    version: kubernetesVersion(),
    ownAddress: () => `127.0.0.1:${config.api.port}`,
    aroundRefusals: middleware.aroundRefusals,
    around: nested([
      middleware.around,
      dashboardLinks(components.runner, access.authenticate, () => services.config().team),
      serveShutdown(components.runner, measured.access, () => services.config().cluster.name),
    ]),
    onFault,
  });
  const check = aggregation.forControllers.checkApiService;
  const reportFailure = reportUnreachable({ server, log, clock, check });
  const close = async (): Promise<void> => {
    connections.close();
    aggregation.close();
    await storage.close();
    access.close();
    await middleware.close();
  };
  const handleKubelet = kubeletRequests({
    access: {
      ...access,
      authenticate: withRecentTokens(access.authenticate, () => serving.obstacle === null),
    },
    nodeName: services.nodeName,
    askAgent: connections.askAgent,
    onFault,
  });
  return {
    server,
    handleKubelet,
    storage,
    access,
    aggregation,
    locks,
    meterOf: queues.meterOf,
    warnings: middleware.warnings,
    close,
  };
}
