/**
 * Starts the controllers that run workloads: they create pods, and record which pods serve each Service. One
 * node of the cluster runs them all. These controllers have their own lease.
 * (cmd/kube-controller-manager)
 */

import { backoff } from '../../base/backoff.ts';
import { type Clock, pause } from '../../base/clock.ts';
import type { ApiClient } from '../client/api-client.ts';
import type { ControllerContext } from '../client/controller-context.ts';
import { letUrgentGoFirst } from '../client/machinery/urgent-first.ts';
import { resources } from '../client/object-ref.ts';
import { type ClientOptions, clientAs, masterUser } from '../client/open-context.ts';
import { runCronJobs } from './cron-jobs/run-cron-jobs.ts';
import { runCsiOnDemand } from './csi/await-drivers.ts';
import { runDaemonSets } from './daemon-sets/run-daemon-sets.ts';
import { runDeployments } from './deployments/run-deployments.ts';
import { runBudgets } from './disruption/run-budgets.ts';
import { runEndpoints } from './endpoints/run-endpoints.ts';
import { runJobs } from './jobs/run-jobs.ts';
import { type Controllers, type GroupOptions, leadControllers } from './lead-controllers.ts';
import { runPodRanges } from './pod-ranges/run-pod-ranges.ts';
import { runReplicaSets, runReplicationControllers } from './replica-sets/run-replica-sets.ts';
import { runStatefulSets } from './stateful-sets/run-stateful-sets.ts';
import { runEvictions } from './taints/run-evictions.ts';
import { runClaimBinding } from './volumes/bind-claims.ts';
import { followLocalVolumes } from './volumes/follow-local-volumes.ts';
import { runEphemeralClaims } from './volumes/make-ephemeral-claims.ts';

export interface WorkloadsOptions extends GroupOptions {
  /** The range of addresses for all pods, such as `10.42.0.0/16`. Null while the cluster has none. */
  readonly podRange: () => string | null;
  /**
   * Starts more work on the node that leads, such as the scheduler. All of it must stop when `context.signal`
   * aborts. The work must write only through `server`, so that this node can finish its last writes before it
   * releases the lease. Default: nothing.
   */
  readonly runMore?: (context: ControllerContext, server: ClientOptions['server']) => void;
  /** Whether `clock` shows the time of most members. Default: always. */
  readonly isTimeAgreed?: () => boolean;
}

const retryPauses = { first: 20, max: 500, growth: 'linear' } as const;

export function startWorkloads(options: WorkloadsOptions): Controllers {
  const lead = async (context: ControllerContext, server: ClientOptions['server']): Promise<void> => {
    const { clock, signal } = context;
    await untilRolesExist(clientAs(options, masterUser), clock, signal);
    if (signal.aborted) return;
    // Start these controllers first, because they replace the pods of a lost node. That is urgent here,
    // because the previous leader may be such a node.
    runEvictions(context, options.members);
    runReplicaSets(context);
    runReplicationControllers(context);
    options.runMore?.(context, server);
    runEndpoints(context);
    await letUrgentGoFirst(options, clock, signal);
    if (signal.aborted) return;
    runDeployments(context);
    runDaemonSets(context);
    runStatefulSets(context);
    runBudgets(context);
    runJobs(context);
    runCronJobs(context, options.isTimeAgreed);
    runClaimBinding(context);
    followLocalVolumes(context);
    runEphemeralClaims(context);
    runCsiOnDemand(context);
    runPodRanges(context, options.podRange);
    await new Promise((resolve) => signal.addEventListener('abort', resolve, { once: true }));
  };
  return leadControllers(options, { name: 'trivet-workloads', lead });
}

/**
 * Resolves when the roles of these controllers exist, or when `signal` aborts. It waits for the priority
 * classes, because in a new cluster the leader of `start-controllers.ts` creates them after the roles.
 */
async function untilRolesExist(client: ApiClient, clock: Clock, signal: AbortSignal): Promise<void> {
  const ref = { ...resources.priorityClasses, namespace: '', name: 'system-node-critical' };
  for (let pauses = 0; !signal.aborted; pauses += 1) {
    const found = await client.find(ref).catch(() => null);
    if (found !== null) return;
    await pause(clock, backoff(pauses, retryPauses), signal);
  }
}
