/**
 * Starts the controllers that run workloads: they create pods, and record which pods serve each Service. One
 * node of the cluster runs them all. These controllers have their own lease.
 * (cmd/kube-controller-manager)
 */

import { type Clock, pause, realClock } from '../../base/clock.ts';
import { randomFraction } from '../../base/host/random.ts';
import type { Log } from '../../base/logging/log.ts';
import type { QueueMeter } from '../apiserver/metrics/queue-metrics.ts';
import type { ApiClient } from '../client/api-client.ts';
import type { ControllerContext } from '../client/controller-context.ts';
import { trackWrites } from '../client/machinery/last-writes.ts';
import { type LeaseLock, standForLeader, type Term } from '../client/machinery/leader.ts';
import { letUrgentGoFirst, type UrgentFirstOptions } from '../client/machinery/urgent-first.ts';
import { resources } from '../client/object-ref.ts';
import { type ClientOptions, clientAs, masterUser, openContext } from '../client/open-context.ts';
import { runCronJobs } from './cron-jobs/run-cron-jobs.ts';
import { runCsiOnDemand } from './csi/await-drivers.ts';
import { runDaemonSets } from './daemon-sets/run-daemon-sets.ts';
import { runDeployments } from './deployments/run-deployments.ts';
import { runBudgets } from './disruption/run-budgets.ts';
import { runEndpoints } from './endpoints/run-endpoints.ts';
import { runJobs } from './jobs/run-jobs.ts';
import type { Member } from './nodes/watch-nodes.ts';
import { runPodRanges } from './pod-ranges/run-pod-ranges.ts';
import { runReplicaSets, runReplicationControllers } from './replica-sets/run-replica-sets.ts';
import type { Controllers } from './start-controllers.ts';
import { runStatefulSets } from './stateful-sets/run-stateful-sets.ts';
import { runEvictions } from './taints/run-evictions.ts';
import { runClaimBinding } from './volumes/bind-claims.ts';
import { followLocalVolumes } from './volumes/follow-local-volumes.ts';
import { runEphemeralClaims } from './volumes/make-ephemeral-claims.ts';

export interface WorkloadsOptions extends ClientOptions, UrgentFirstOptions {
  readonly log: Log;
  /** The members of the cluster; null while they are unknown. */
  readonly members?: () => readonly Member[] | null;
  /** The datastore lease that decides which node runs these controllers. */
  readonly lock: LeaseLock;
  /** The range of addresses for all pods, such as `10.42.0.0/16`. Null while the cluster has none. */
  readonly podRange: () => string | null;
  /** Identifies this process, as `NAME_UUID`. A restarted node needs a new UUID. */
  readonly identity: string;
  /**
   * Starts more work on the node that leads, such as the scheduler. All of it must stop when `context.signal`
   * aborts. The work must write only through `server`, so that this node can finish its last writes before it
   * releases the lease. Default: nothing.
   */
  readonly runMore?: (context: ControllerContext, server: ClientOptions['server']) => void;
  /** Returns the metrics for the queue of the controller with this name. Default: no metrics. */
  readonly meterOf?: (name: string) => QueueMeter;
  /** Default: the system clock. */
  readonly clock?: Clock;
  /** Whether `clock` shows the time of most members. Default: always. */
  readonly isTimeAgreed?: () => boolean;
  /** A random number from 0 to 1. */
  readonly random?: () => number;
}

const lease = { namespace: 'kube-system', name: 'trivet-workloads' };
const retryMilliseconds = 500;

export function startWorkloads(options: WorkloadsOptions): Controllers {
  const { clock = realClock, random = randomFraction, log, identity, lock, runMore } = options;
  const stopping = new AbortController();
  const client = clientAs(options, masterUser);
  let leading = false;
  const lead = async (term: Term): Promise<void> => {
    const { signal } = term;
    leading = true;
    const server = trackWrites(options.server, term);
    try {
      await untilRolesExist(client, clock, signal);
      if (signal.aborted) return;
      const context = openContext({ ...options, server, clock, random, signal });
      // Start these controllers first, because they replace the pods of a lost node. That is urgent here,
      // because the previous leader may be such a node.
      runEvictions(context, options.members);
      runReplicaSets(context);
      runReplicationControllers(context);
      runMore?.(context, server);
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
    } finally {
      await server.ended();
      leading = false;
    }
  };
  const { signal } = stopping;
  const done = standForLeader({ client, lease, lock, identity, clock, random, log, lead, signal });
  return {
    isLeading: () => leading,
    stop: async () => {
      stopping.abort();
      await done;
    },
  };
}

/**
 * Resolves when the roles of these controllers exist, or when `signal` aborts. It waits for the priority
 * classes, because in a new cluster the leader of `start-controllers.ts` creates them after the roles.
 */
async function untilRolesExist(client: ApiClient, clock: Clock, signal: AbortSignal): Promise<void> {
  const ref = { ...resources.priorityClasses, namespace: '', name: 'system-node-critical' };
  while (!signal.aborted) {
    const found = await client.find(ref).catch(() => null);
    if (found !== null) return;
    await pause(clock, retryMilliseconds, signal);
  }
}
