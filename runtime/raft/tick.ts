/**
 * Handles the passing of time. A follower stands for election when it has not heard from a leader for an
 * election timeout. A leader sends heartbeats. It steps down when it has not heard from a quorum for an
 * election timeout (section 6.2 of the Raft dissertation), so that its clients look for the next leader.
 */
import { onElectionTimeout } from './election.ts';
import type { RaftNode } from './node.ts';
import { hasQuorum } from './quorum.ts';
import { tickForwardedReads } from './reads.ts';
import { broadcastHeartbeat } from './replication.ts';
import { becomeFollower } from './roles.ts';
import { tickTransfer } from './transfer.ts';
import { toIndex } from './units.ts';

export function tick(node: RaftNode): void {
  if (node.role === 'leader') {
    tickLeader(node);
    return;
  }
  tickForwardedReads(node);
  if (++node.electionElapsed >= node.electionTimeout) onElectionTimeout(node);
}

function tickLeader(node: RaftNode): void {
  for (const progress of node.progress.values()) {
    progress.silentTicks++;
    if (progress.hurriedTicks > 0) progress.hurriedTicks--;
    // Messages to a silent node are probably lost, so find out again which entries it has.
    const silent = progress.silentTicks >= node.electionTicks;
    if (silent && progress.state === 'replicate') progress.becomeProbe(toIndex(progress.match + 1));
  }
  if (!hearsQuorum(node)) {
    becomeFollower(node, node.term, null);
    return;
  }
  tickTransfer(node);
  // Once per election timeout, ask followers whether they still have all entries, because a disk may have
  // lost some.
  if (++node.electionElapsed >= node.electionTicks) {
    node.electionElapsed = 0;
    for (const progress of node.progress.values()) progress.verify = true;
  }
  if (++node.heartbeatElapsed < node.heartbeatTicks) return;
  node.heartbeatElapsed = 0;
  broadcastHeartbeat(node);
}

function hearsQuorum(node: RaftNode): boolean {
  return hasQuorum(node.log.configuration, (id) => {
    if (id === node.id) return true;
    const progress = node.progress.get(id);
    return progress !== undefined && progress.silentTicks < node.electionTicks;
  });
}
