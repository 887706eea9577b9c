/** Starts the Kubernetes API of this node with its controllers, and gives it to the components. */

import type { ValidParams } from '../../admin/methods.ts';
import type { ClusterStatus } from '../../admin/protocol.ts';
import type { Problem } from '../../base/problems/problem.ts';
import { problemOf, thisNode } from '../../base/problems/problem.ts';
import { listedProblems } from '../../base/problems/sentences.ts';
import type { createServingRequest } from '../../cluster/certificates/certificates.ts';
import type { ApiKeys } from '../../cluster/keys/api-keys.ts';
import type { ClusterView } from '../../components/nodes/members.ts';
import { realClock as storeClock } from '../../datastore/clock.ts';
import { compactHistory } from '../../datastore/etcd/compact-history.ts';
import type { Serving } from '../../datastore/etcd/serving-condition.ts';
import { keepEncrypted } from '../../kubernetes/apiserver/storage/encryption/keep-encrypted.ts';
import { apiClient } from '../../kubernetes/client/api-client.ts';
import { masterUser } from '../../kubernetes/client/open-context.ts';
import type { CertificateSigner } from '../../kubernetes/controllers/certificates/signer.ts';
import { startNodeAgentApi } from '../../kubernetes/controllers/nodes/own-node.ts';
import { startControllers } from '../../kubernetes/controllers/start-controllers.ts';
import { startWorkloads } from '../../kubernetes/controllers/start-workloads.ts';
import { explainRestart, readBoot } from '../unplanned-restart.ts';
import type { ReadSettings } from './elect.ts';
import type { NodeComponents } from './node-components.ts';
import { settingsWarnings } from './node-observation.ts';
import { policyChecker } from './policy-types.ts';
import { tellRestart } from './restart-event.ts';
import { type OpenServer, openServer } from './server.ts';
import { supportReport } from './support-reports.ts';

export type ApiService = ReturnType<typeof openApiService>;

export interface ApiServiceOptions {
  readonly keys: () => ApiKeys;
  readonly cluster: ApiCluster;
  readonly components: NodeComponents;
  /** How long this machine took to load the agent's code, as a measure of its speed. */
  readonly loadMilliseconds: number;
}

/** The functions of the node's core that the API needs. */
export interface ApiCluster {
  readonly view: () => Promise<ClusterView>;
  /** Like `view`, but with all warnings, which take longer to read. */
  readonly status: () => Promise<ClusterStatus>;
  readonly readSettings: ReadSettings;
  readonly signCertificate: CertificateSigner;
  readonly createServingRequest: typeof createServingRequest;
  readonly serving: Serving;
  /** Whether the machine was not a member when the agent started. */
  readonly isNew: boolean;
}

export function openApiService(options: ApiServiceOptions) {
  const { keys, cluster, components } = options;
  const { config, store, nodeName, observeNode, clock, log } = components.services;
  const { dataDirectory, node, datastore } = config();
  const api = openServer(components, keys, cluster.serving);
  const { server } = api;
  const stopControllers = node.witness ? async () => {} : startAllControllers(api, options);
  const ownNode = startNodeAgentApi({ server, log, clock, observe: observeNode });
  components.connect({ server, tokenKeyIds: api.access.tokenKeyIds, reportNode: ownNode.reportNow });
  const closing = new AbortController();
  const client = apiClient({ server, user: masterUser, userAgent: 'trivet' });
  const explain = () => explainRestart(dataDirectory, readBoot(), clock.wallNow());
  void tellRestart({ client, nodeName, bootId: readBoot().id, explain, clock, signal: closing.signal });
  // Only an external etcd needs this: the embedded datastore compacts its history by itself.
  const stopCompacting = datastore.etcd ? compactHistory(store, storeClock) : () => {};
  return {
    ...server,
    /** Answers a request to the port for metrics. */
    handleMetricsPort: api.handleKubelet,
    /** Returns problems such as failed updates, and manifests and settings that are not applied. */
    problems: async (): Promise<readonly Problem[]> => [
      ...(await components.runner.clusterProblems()),
      ...api.warnings().map((text) => problemOf('AuditLogIncomplete', thisNode, text)),
      ...listedProblems('SettingNotInForce', thisNode, settingsWarnings(dataDirectory, node)),
    ],
    supportReport: (part: ValidParams<'support.report'>['part']) =>
      supportReport({ client, server, dataDirectory, use: components.node()?.use() ?? null }, part),
    close: async () => {
      closing.abort();
      stopCompacting();
      await Promise.all([stopControllers(), ownNode.stop()]);
      await api.close();
    },
  };
}

/** Returns a function that stops them. */
function startAllControllers(api: OpenServer, options: ApiServiceOptions): () => Promise<unknown> {
  const { server, storage, locks, meterOf } = api;
  const { components, cluster, loadMilliseconds } = options;
  const { config, credentials, members, ranges, clock, log } = components.services;
  const { identity } = components.candidate;
  const common = {
    server,
    log,
    clock,
    identity,
    loadMilliseconds,
    meterOf,
    members: components.probedMembers,
  };
  const controllers = startControllers({
    ...common,
    ...api.aggregation.forControllers,
    lock: locks.controllers,
    mayStand: components.controllersMayStart,
    podsStarted: components.restMayStart,
    rootCa: () => credentials().caCertificate,
    kubernetesService: () => members.service(config().api.port),
    serviceRange: () => ranges().services,
    accountTokens: api.access.accountTokens,
    certificates: cluster.signCertificate,
    checkPolicy: policyChecker(storage.registry, storage.kinds),
  });
  const workloads = startWorkloads({
    ...common,
    lock: locks.workloads,
    mayStand: components.endpointsMayStart,
    isTimeAgreed: members.isTimeAgreed,
    podRange: () => ranges().pods,
    runMore: (context, tracked) =>
      void components.controllersMayStart.then(() => components.runner.leadWorkloads(context, tracked)),
  });
  const stopEncrypting = keepEncrypted({
    ...storage.encryption,
    isOurTurn: controllers.isLeading,
    onDone: (done, key) => log.info({ ...done, key }, 'secrets were encrypted again with the key in force'),
  });
  return () => Promise.all([controllers.stop(), workloads.stop(), stopEncrypting()]);
}
