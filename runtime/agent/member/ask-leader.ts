/** Sends an operator's request to the leader, and waits a few seconds if the leadership is changing. */

import { monotonicNow, sleep } from '../../base/host/time.ts';
import { RpcError } from '../../peers/rpc.ts';
import type { NodeId } from '../../raft/types.ts';

export interface LeaderRequest {
  readonly leader: () => NodeId | null;
  readonly send: (leader: NodeId) => Promise<unknown>;
  /** In full sentences. */
  readonly whyNoLeader: () => string;
}

const pauseMilliseconds = 100;
/** Long enough for several elections with the default timing. */
export const minPatienceMilliseconds = 5_000;

/** Rejects with `RpcError`, or with the error of `send`. */
export async function askLeader(
  request: LeaderRequest,
  patienceMilliseconds = minPatienceMilliseconds,
): Promise<unknown> {
  const deadline = monotonicNow() + patienceMilliseconds;
  for (;;) {
    const leader = request.leader();
    try {
      if (leader !== null) return await request.send(leader);
    } catch (error) {
      if (!isNotTaken(error)) throw error;
      if (monotonicNow() > deadline)
        throw new RpcError(error.code, `${error.message} Nothing was done. Try again, or at another node.`);
    }
    if (leader === null && monotonicNow() > deadline)
      throw new RpcError('unavailable', `${request.whyNoLeader()} Nothing was done.`);
    await sleep(pauseMilliseconds);
  }
}

/**
 * It is safe to repeat the request after these errors, because no node has acted on it. A leader is
 * unreachable if it has just failed, or if this node has not yet learned its address.
 */
function isNotTaken(error: unknown): error is RpcError {
  return error instanceof RpcError && (error.code === 'notLeader' || error.code === 'unreachable');
}
