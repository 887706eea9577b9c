/** `trivet status --server`: asks a remote node. It works with nodes of every version. */

import type { ClusterStatus } from '../admin/protocol.ts';
import type { Answerer } from '../cluster/operator/session.ts';
import type { Endpoint } from '../peers/endpoint.ts';
import { forwardedAddress, localClusterAt } from './clusters/running-clusters.ts';
import { connectSession } from './connect-remote.ts';
import { isTemporary } from './remote-errors.ts';
import { ask, openSession, type RemoteOptions } from './remote-session.ts';
import { withSinglePoints } from './single-points.ts';
import { formatStatus, reportStatus } from './status.ts';
import type { Input } from './words/command.ts';

const pauseMilliseconds = 1_000;
/** A slow machine gets this many times as long for its own work as it has needed for an answer. */
const restFactor = 2;

/**
 * Prints the cluster's status and, without `--json`, the key of the node that answered. With `--wait-ha`,
 * first waits until the cluster is highly available, even if the node does not answer yet.
 */
export async function remoteStatusCommand(remote: RemoteOptions, input: Input): Promise<void> {
  const seconds = input.count('timeout', 1);
  const { answerer, answer, session } = await waitForHa(remote, input.flag('waitHa') ? seconds : 0);
  const status = await withSinglePoints(answer as ClusterStatus, () => connectSession(session));
  const text = formatStatus(status, forwardedLeader(status, session.server));
  reportStatus(input, status, text + formatAnswerer(answerer));
}

/**
 * Asks the node again until the cluster is highly available or the time is over. The command fails at once if
 * waiting would not help, for example because the server is not trusted or the operator is unknown.
 */
async function waitForHa(remote: RemoteOptions, seconds: number): ReturnType<typeof askStatus> {
  const deadline = performance.now() + seconds * 1000;
  for (;;) {
    const left = deadline - performance.now();
    try {
      const answered = await askStatus(remote);
      if ((answered.answer as ClusterStatus).highAvailability || left <= 0) return answered;
    } catch (error) {
      if (!isTemporary(error as Error) || left <= 0) throw error;
    }
    const leftNow = deadline - performance.now();
    const rest = Math.max(pauseMilliseconds, restFactor * (left - leftNow));
    await new Promise((resolve) => setTimeout(resolve, Math.min(rest, Math.max(0, leftNow))));
  }
}

async function askStatus(remote: RemoteOptions) {
  const session = await openSession(remote);
  return { ...(await ask('status', session)), session };
}

/** People copy the leader's address into `--server`, so a local cluster shows the port of this computer. */
function forwardedLeader({ nodes, leader }: ClusterStatus, server: Endpoint): string | undefined {
  return forwardedAddress(localClusterAt(server), nodes.find(({ id }) => id === leader)?.name);
}

function formatAnswerer({ fingerprint, cluster }: Answerer): string {
  const remark =
    cluster === null
      ? ' (only this key identifies the node: compare it with the key on the machine’s console, or use --fingerprint)'
      : '';
  return `answered:  key SHA256:${fingerprint}${remark}\n`;
}
