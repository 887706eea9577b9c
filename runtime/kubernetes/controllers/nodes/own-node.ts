/**
 * Reports this node to the API, as a kubelet does: registers the Node, updates its status and renews its
 * lease. The requests have the node's own identity. (pkg/kubelet: kubelet_node_status.go;
 * k8s.io/component-helpers/apimachinery/lease)
 */

import { backoff } from '../../../base/backoff.ts';
import { type Clock, microTimeOf, pause, realClock, timeOf } from '../../../base/clock.ts';
import type { Log } from '../../../base/logging/log.ts';
import type { ApiObject } from '../../api/objects/object-bytes.ts';
import { groups } from '../../api/user.ts';
import type { ApiServer } from '../../apiserver/http/api-server.ts';
import { type ApiClient, apiClient } from '../../client/api-client.ts';
import { resources } from '../../client/object-ref.ts';
import { masterUser, userNamed } from '../../client/open-context.ts';
import { perform } from '../../client/writes.ts';
import type { NodeObservation } from './node-object.ts';
import { planNodeMarks } from './plan-node-marks.ts';
import { leaseNamespace, nodeLease, planOwnNode, renewLeaseMilliseconds } from './plan-own-node.ts';

export interface NodeAgentOptions {
  readonly server: Pick<ApiServer, 'handleAs'>;
  readonly log: Log;
  /**
   * Called before each report: every ten seconds, and more often after an error or while the machine starts.
   * Returns null while the machine is not a member.
   */
  readonly observe: () => NodeObservation | null | Promise<NodeObservation | null>;
  /** Default: the system clock. */
  readonly clock?: Clock;
}

const everyMilliseconds = 10_000;
const firstRetryMilliseconds = 50;
/**
 * For this long after it starts, a node that is not ready checks itself every second, because pods are
 * waiting for the node. The period is limited, because some nodes never become ready, for example without a
 * container engine.
 */
const startMilliseconds = 600_000;
const startEveryMilliseconds = 1_000;
/** A ready Node stays ready for this long while its restarted agent looks for its containers. */
const resumeMilliseconds = 40_000;

export function startNodeAgentApi(options: NodeAgentOptions) {
  const stopping = new AbortController();
  let round = new AbortController();
  const done = keepReporting(options, stopping.signal, () => {
    round = new AbortController();
    return round.signal;
  });
  return {
    /** Reports without waiting for the next turn. */
    reportNow: () => round.abort(),
    stop: async () => {
      stopping.abort();
      round.abort();
      await done;
    },
  };
}

/** @param beginRound returns a signal that ends the pause after this round */
async function keepReporting(
  options: NodeAgentOptions,
  stopping: AbortSignal,
  beginRound: () => AbortSignal,
): Promise<void> {
  const { clock = realClock, log } = options;
  const beganMilliseconds = clock.now();
  const isStarting = (): boolean => clock.now() - beganMilliseconds < startMilliseconds;
  let retryMilliseconds = firstRetryMilliseconds;
  let wasReady = false;
  let renewedMilliseconds: number | null = null;
  const backOff = async (signal: AbortSignal): Promise<void> => {
    await pause(clock, retryMilliseconds, signal);
    const longest = isStarting() ? startEveryMilliseconds : everyMilliseconds;
    // Grow from the last pause, so that the pause does not jump when its limit rises.
    retryMilliseconds = backoff(1, { first: retryMilliseconds, max: longest, growth: 1.5 });
  };
  while (!stopping.aborted) {
    const signal = beginRound();
    try {
      const nowMilliseconds = clock.now();
      const isDue =
        renewedMilliseconds === null || nowMilliseconds - renewedMilliseconds >= renewLeaseMilliseconds;
      const observation = await options.observe();
      if (observation === null) {
        await backOff(signal);
        continue;
      }
      const isReady = observation.conditions.some(({ type, holds }) => type === 'Ready' && holds);
      wasReady ||= isReady;
      const isResuming = !wasReady && nowMilliseconds - beganMilliseconds < resumeMilliseconds;
      await report(options, observation, { withLease: isDue, isResuming });
      if (isDue) renewedMilliseconds = nowMilliseconds;
      retryMilliseconds = firstRetryMilliseconds;
      await pause(clock, isReady || !isStarting() ? everyMilliseconds : startEveryMilliseconds, signal);
    } catch (error) {
      log.debug(
        { error: String(error) },
        'this node could not update its Node object or lease in the Kubernetes API',
      );
      await backOff(signal);
    }
  }
}

/** @throws ApiError */
async function report(
  { server, clock = realClock }: NodeAgentOptions,
  observation: NodeObservation,
  { withLease, isResuming }: { readonly withLease: boolean; readonly isResuming: boolean },
): Promise<void> {
  const { name } = observation;
  const client = apiClient({
    server,
    user: userNamed(`system:node:${name}`, groups.nodes),
    userAgent: 'kubelet',
  });
  const ref = { ...resources.nodes, namespace: '', name };
  const nowMilliseconds = clock.wallNow();
  const findMarked = async () => {
    const node = await client.find(ref);
    const [write] = node === null ? [] : planNodeMarks(node, observation.marks);
    if (write === undefined) return node;
    // A node's own user may neither change taints nor set labels such as node-role.kubernetes.io/worker.
    await perform(apiClient({ server, user: masterUser, userAgent: 'trivet-settings' }), write);
    return await client.find(ref);
  };
  // The taints come before the status, so that a node never becomes ready without them.
  const before = await findMarked();
  for (const write of planOwnNode({
    observation,
    node: before,
    isResuming,
    nowMilliseconds,
    now: timeOf(nowMilliseconds),
  })) {
    await perform(client, write);
  }
  if (before === null) await findMarked();
  if (withLease) await renewLease(client, before ?? (await client.get(ref)), microTimeOf(nowMilliseconds));
}

async function renewLease(client: ApiClient, node: ApiObject, now: string): Promise<void> {
  const name = node.metadata.name as string;
  const lease = await client.find({ ...resources.leases, namespace: leaseNamespace, name });
  const next = nodeLease(node, lease, now);
  await (lease === null ? client.create : client.update)(resources.leases, next);
}
