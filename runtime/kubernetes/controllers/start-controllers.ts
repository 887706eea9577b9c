/**
 * Starts the controllers of the Kubernetes API. One node of the cluster runs them all. If that node fails,
 * another node takes over. (cmd/kube-controller-manager)
 */
import { once } from 'node:events';
import { type Clock, pause } from '../../base/clock.ts';
import type { ControllerContext } from '../client/controller-context.ts';
import { letUrgentGoFirst } from '../client/machinery/urgent-first.ts';
import { clientAs, masterUser } from '../client/open-context.ts';
import { type CheckPolicy, runPolicyChecks } from './admission-policies/check-policies.ts';
import {
  type CheckApiService,
  runAvailability,
  runLocalApiServices,
} from './api-services/run-api-services.ts';
import {
  type BootstrapOptions,
  createDefaults,
  createFlowControl,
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
import { type Controllers, type GroupOptions, leadControllers } from './lead-controllers.ts';
import { runNamespaceDeletion } from './namespaces/delete-namespaces.ts';
import { runNodeHealth } from './nodes/watch-nodes.ts';
import { runPodEnds } from './pods/end-pods.ts';
import { runQuotas } from './quota/count-quotas.ts';
import { runRootCa } from './root-ca/root-ca.ts';
import { runDefaultAccounts } from './service-accounts/default-accounts.ts';
import { type AccountTokens, runTokenSecrets } from './service-accounts/token-secrets.ts';
import { runServiceAddresses } from './service-addresses/run-addresses.ts';
import { runVolumeProtection } from './volumes/protect-volumes.ts';

export interface ControllersOptions extends GroupOptions {
  /** The service of the API; null while the cluster's members are unknown. */
  readonly kubernetesService: () => KubernetesService | null;
  /** The cluster's range for Services; null while it is not chosen. Default: always null. */
  readonly serviceRange?: () => string | null;
  /** The CA certificates with which clients verify the API server, in PEM. */
  readonly rootCa: () => string;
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
  /** The controllers that no new pod needs wait for this. Default: they do not wait. */
  readonly podsStarted?: Promise<void>;
}

/** In an existing cluster, the controllers wait this long for the defaults. */
const defaultsMilliseconds = 30_000;

export function startControllers(options: ControllersOptions): Controllers {
  return leadControllers(options, {
    name: 'kube-controller-manager',
    lead: (context, server) => lead({ ...options, server }, context),
  });
}

function bootstrapOf(options: ControllersOptions, clock: Clock): BootstrapOptions {
  const { log, kubernetesService, extensionAuthentication = () => null } = options;
  return { client: clientAs(options, masterUser), clock, log, kubernetesService, extensionAuthentication };
}

async function lead(options: ControllersOptions, context: ControllerContext): Promise<void> {
  const { clock, signal } = context;
  const defaults = bootstrapOf(options, clock);
  const watchNodes = (): void => runNodeHealth(context, options.members ?? (() => null));
  // Checking all defaults takes many seconds on a slow machine. So if the defaults exist, start the node
  // controller first: the previous leader may be a lost node whose pods must be replaced.
  const isEarly = await haveDefaults(defaults.client);
  if (isEarly) {
    watchNodes();
    await Promise.all([letUrgentGoFirst(options, clock, signal), updateApiService(defaults, signal)]);
  }
  const created = createDefaults(defaults, signal);
  // A user's webhook can refuse a default of a new version, and its own pods may need the controllers.
  await (isEarly ? Promise.race([created, pause(clock, defaultsMilliseconds, signal)]) : created);
  if (!signal.aborted) {
    if (!isEarly) watchNodes();
    runForPods(options, context);
  }
  const startRest = async (): Promise<void> => {
    if (options.podsStarted && !signal.aborted)
      await Promise.race([options.podsStarted, once(signal, 'abort')]);
    if (signal.aborted) return;
    runRest(options, context);
    await createFlowControl(defaults, signal);
  };
  await Promise.all([created, keepDefaults(defaults, signal), startRest()]);
}

function runForPods(options: ControllersOptions, context: ControllerContext): void {
  const master = clientAs(options, masterUser);
  runServiceAddresses(context, master, options.serviceRange ?? (() => null));
  if (options.checkApiService !== undefined) runAvailability(context, master, options.checkApiService);
  runAggregation(context);
  runDefaultAccounts(context);
  runRootCa(context, options.rootCa);
  if (options.accountTokens !== undefined) runTokenSecrets(context, options.rootCa, options.accountTokens);
  if (options.certificates !== undefined) runCertificates(context, options.certificates);
  runQuotas(context);
  runVolumeProtection(context);
}

function runRest(options: ControllersOptions, context: ControllerContext): void {
  const master = clientAs(options, masterUser);
  runLocalApiServices(context, master);
  runDangling(context, master);
  if (options.checkPolicy !== undefined) runPolicyChecks(context, options.checkPolicy);
  runBootstrapTokens(context);
  runNamespaceDeletion(context);
  runGarbageCollection(context);
  runPodEnds(context);
  runFinishedJobs(context);
}
