/**
 * Starts the controllers of the Kubernetes API. One node of the cluster runs them all. If that node fails,
 * another node takes over. (cmd/kube-controller-manager)
 */
import { type Clock, pause, realClock } from '../../base/clock.ts';
import { randomFraction } from '../../base/host/random.ts';
import type { Log } from '../../base/logging/log.ts';
import type { ApiServer } from '../apiserver/http/api-server.ts';
import type { QueueMeter } from '../apiserver/metrics/queue-metrics.ts';
import type { ControllerContext } from '../client/controller-context.ts';
import { trackWrites } from '../client/machinery/last-writes.ts';
import { type LeaseLock, standForLeader, type Term } from '../client/machinery/leader.ts';
import { letUrgentGoFirst, type UrgentFirstOptions } from '../client/machinery/urgent-first.ts';
import { clientAs, masterUser, openContext } from '../client/open-context.ts';
import { type CheckPolicy, runPolicyChecks } from './admission-policies/check-policies.ts';
import {
  type CheckApiService,
  runAvailability,
  runLocalApiServices,
} from './api-services/run-api-services.ts';
import {
  type BootstrapOptions,
  createDefaults,
  createNamespaces,
  haveDefaults,
  keepDefaults,
  updateApiService,
} from './bootstrap/bootstrap.ts';
import type { ExtensionAuthentication } from './bootstrap/extension-authentication.ts';
import type { KubernetesService } from './bootstrap/kubernetes-service.ts';
import { runBootstrapTokens } from './bootstrap-tokens/tend-tokens.ts';
import { runCertificates } from './certificates/run-certificates.ts';
import type { CertificateSigner } from './certificates/signer.ts';
import { runAggregation } from './cluster-roles/aggregate.ts';
import { runDangling } from './flow-schemas/tend-dangling.ts';
import { runGarbageCollection } from './garbage/collect-garbage.ts';
import { runFinishedJobs } from './jobs/finished-jobs.ts';
import { runNamespaceDeletion } from './namespaces/delete-namespaces.ts';
import { type Member, runNodeHealth } from './nodes/watch-nodes.ts';
import { runPodEnds } from './pods/end-pods.ts';
import { runQuotas } from './quota/count-quotas.ts';
import { runRootCa } from './root-ca/root-ca.ts';
import { runDefaultAccounts } from './service-accounts/default-accounts.ts';
import { type AccountTokens, runTokenSecrets } from './service-accounts/token-secrets.ts';
import { runServiceAddresses } from './service-addresses/run-addresses.ts';
import { runVolumeProtection } from './volumes/protect-volumes.ts';

export interface ControllersOptions extends UrgentFirstOptions {
  readonly server: Pick<ApiServer, 'handleAs'>;
  readonly log: Log;
  /** The datastore lease that decides which node runs these controllers. */
  readonly lock: LeaseLock;
  /** Identifies this process, as `NAME_UUID`. A restarted node needs a new UUID. */
  readonly identity: string;
  /** The service of the API; null while the cluster's members are unknown. */
  readonly kubernetesService: () => KubernetesService | null;
  /** The cluster's range for Services; null while it is not chosen. Default: always null. */
  readonly serviceRange?: () => string | null;
  /** The CA certificates with which clients verify the API server, in PEM. */
  readonly rootCa: () => string;
  /** The members of the cluster; null while they are unknown. Default: always null. */
  readonly members?: () => readonly Member[] | null;
  /** Signs the tokens in Secrets. Default: Secrets get no tokens. */
  readonly accountTokens?: AccountTokens;
  /** Signs approved requests for certificates. Default: requests are neither approved nor signed. */
  readonly certificates?: CertificateSigner;
  /**
   * The CAs with which extension API servers verify this server and its clients; null while they are unknown.
   * Default: always null, and no ConfigMap with the CAs is written.
   */
  readonly extensionAuthentication?: () => ExtensionAuthentication | null;
  /** Checks the servers behind APIServices. Default: they are not checked. */
  readonly checkApiService?: CheckApiService;
  /** Checks the expressions of admission policies. Default: they are not checked. */
  readonly checkPolicy?: CheckPolicy;
  /** Returns the metrics for the queue of the controller with this name. Default: no metrics. */
  readonly meterOf?: (name: string) => QueueMeter;
  /** Default: the system clock. */
  readonly clock?: Clock;
  /** A random number from 0 to 1. */
  readonly random?: () => number;
  /** The user agent of all clients. The part before the first slash is the field manager. */
  readonly userAgent?: string;
}

export interface Controllers {
  /** Whether this node runs the controllers now. */
  readonly isLeading: () => boolean;
  /** Tells the controllers to stop, and gives up the lease, so that another node can take over at once. */
  readonly stop: () => Promise<void>;
}

/** In an existing cluster, the controllers wait this long for the defaults. */
const defaultsMilliseconds = 30_000;

export function startControllers(options: ControllersOptions): Controllers {
  const { clock = realClock, random = randomFraction, log, identity } = options;
  const stopping = new AbortController();
  const { signal } = stopping;
  const client = clientAs(options, masterUser);
  const { kubernetesService, extensionAuthentication = () => null } = options;
  const bootstrap: BootstrapOptions = { client, clock, log, kubernetesService, extensionAuthentication };
  let leading = false;
  const lead = async (term: Term): Promise<void> => {
    const held = term.signal;
    leading = true;
    const server = trackWrites(options.server, term);
    const tracked = { ...options, server };
    const defaults = { ...bootstrap, client: clientAs(tracked, masterUser) };
    const context = openContext({ ...tracked, clock, random, signal: held });
    const watchNodes = (): void => runNodeHealth(context, options.members ?? (() => null));
    try {
      // Checking all defaults takes many seconds on a slow machine. So if the defaults exist, start the node
      // controller first: the previous leader may be a lost node whose pods must be replaced.
      const isEarly = await haveDefaults(defaults.client);
      if (isEarly) {
        watchNodes();
        await Promise.all([letUrgentGoFirst(options, clock, held), updateApiService(defaults, held)]);
      }
      const created = createDefaults(defaults, held);
      // A user's webhook can refuse a default of a new version, and its own pods may need the controllers.
      await (isEarly ? Promise.race([created, pause(clock, defaultsMilliseconds, held)]) : created);
      if (!held.aborted) {
        if (!isEarly) watchNodes();
        runOthers(tracked, context);
      }
      await Promise.all([created, keepDefaults(defaults, held)]);
    } finally {
      await server.ended();
      leading = false;
    }
  };
  const lease = { namespace: 'kube-system', name: 'kube-controller-manager' };
  const election = async (): Promise<void> => {
    await createNamespaces(bootstrap, signal);
    // `client` bypasses the access rules: the election must work before the leader has created the roles.
    await standForLeader({
      client,
      lease,
      lock: options.lock,
      identity,
      clock,
      random,
      log,
      lead,
      signal,
    });
  };
  const done = election();
  return {
    isLeading: () => leading,
    stop: async () => {
      stopping.abort();
      await done;
    },
  };
}

function runOthers(options: ControllersOptions, context: ControllerContext): void {
  const master = clientAs(options, masterUser);
  runLocalApiServices(context, master);
  runDangling(context, master);
  runServiceAddresses(context, master, options.serviceRange ?? (() => null));
  if (options.checkApiService !== undefined) runAvailability(context, master, options.checkApiService);
  if (options.checkPolicy !== undefined) runPolicyChecks(context, options.checkPolicy);
  runAggregation(context);
  runDefaultAccounts(context);
  runRootCa(context, options.rootCa);
  if (options.accountTokens !== undefined) runTokenSecrets(context, options.rootCa, options.accountTokens);
  if (options.certificates !== undefined) runCertificates(context, options.certificates);
  runBootstrapTokens(context);
  runNamespaceDeletion(context);
  runGarbageCollection(context);
  runQuotas(context);
  runPodEnds(context);
  runFinishedJobs(context);
  runVolumeProtection(context);
}
