/**
 * Stops a member gracefully. A leader hands over its leadership. A voter gives its role to a standby that has
 * caught up. (A standby is a member that copies the data without voting.) The time for the hand-over is
 * limited, because a node that was told to stop must stop.
 */

import { monotonicNow, sleep } from '../../base/host/time.ts';
import { chooseHeir } from '../../cluster/heir.ts';
import type { LeaderDuties } from '../../cluster/leader-duties.ts';
import type { MemberContext } from '../../cluster/member-context.ts';
import type { Reporter } from '../../cluster/members/reporter.ts';
import type { Replica } from '../../datastore/replica.ts';
import type { NodeId, RaftStatus } from '../../raft/types.ts';

/**
 * After this time, the node stops in any case. systemd gives the agent 30 s to stop, and closing needs some
 * of that time.
 */
const limitMilliseconds = 20_000;
const pauseMilliseconds = 50;

/** Resolves when the node may stop. Never rejects. */
export async function handOver(
  { replica, log }: MemberContext,
  reporter: Reporter,
  duties: LeaderDuties,
): Promise<void> {
  const startedAt = monotonicNow();
  let lastLed = startedAt;
  let gave = false;
  const logNewLeader = (): void => {
    const leader = reporter.leader();
    if (!gave || leader === null || leader === replica.status().id) return;
    log.info({ to: leader }, 'leadership handed over');
    gave = false;
  };
  reporter.leave();
  while (monotonicNow() - startedAt < limitMilliseconds) {
    const status = replica.status();
    if (reporter.leader() !== null) lastLed = monotonicNow();
    gave ||= status.role === 'leader';
    // Give up if there has been no leader for three election timeouts, because only a leader can change
    // roles.
    if (monotonicNow() - lastLed > 3 * replica.electionMilliseconds) return;
    const mayStop =
      status.role === 'leader' ? giveLeadership(replica, duties, status) : await reporter.asksToLeave();
    // Log here too, because this node may have learnt of the new leader only during `asksToLeave`.
    logNewLeader();
    if (mayStop) return;
    await sleep(pauseMilliseconds);
  }
}

/**
 * Tries to make another voter the leader. Returns true if this node may stop immediately. That is the case
 * when all other voters are stopping too and no standby can replace this node.
 */
function giveLeadership(replica: Replica, duties: LeaderDuties, status: RaftStatus): boolean {
  const isLeaving = (id: NodeId): boolean => duties.observer.isLeaving(id);
  const heir = chooseHeir(status, replica.electionMilliseconds / replica.tickMilliseconds, isLeaving, (id) =>
    duties.observer.isWitness(id),
  );
  if (heir === null)
    return !status.configuration.voters.some((id) => mayStay(id)) && duties.mayLeave(status.id);
  // Only one transfer of leadership can be active. It ends by itself after an election timeout.
  if (status.transferTarget === null) replica.transferLeadership(heir);
  return false;

  // Whether the voter is another node that is not stopping. A voter that does not answer counts too, because
  // it may only be slow. If too many voters are silent, this node soon loses its leadership anyway.
  function mayStay(id: NodeId): boolean {
    return id !== status.id && !isLeaving(id);
  }
}
