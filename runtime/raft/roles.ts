/** Changes a node's role or its leader, and clears the state that belongs to the old role. */
import { type RaftNode, restartElectionTimer } from './node.ts';
import { failReads } from './reads.ts';
import type { NodeId, Term } from './types.ts';
import { NO_INDEX } from './units.ts';

/** Becomes a follower in a term, which may be the current one. `leader` is null while no leader is known. */
export function becomeFollower(node: RaftNode, term: Term, leader: NodeId | null): void {
  if (term !== node.term || node.role !== 'follower') restartElectionTimer(node);
  if (term !== node.term) {
    node.term = term;
    node.vote = null;
    node.verified = NO_INDEX;
  }
  node.role = 'follower';
  clearRole(node, leader);
  if (leader !== null) acknowledgeLeader(node, leader);
}

/**
 * Begins a pre-vote (section 9.6). The node keeps its term and vote until a quorum has said that it would
 * vote for this node.
 */
export function becomePreCandidate(node: RaftNode): void {
  node.role = 'preCandidate';
  clearRole(node, null);
  restartElectionTimer(node);
}

/** Stands for election in a new term, and votes for itself. */
export function becomeCandidate(node: RaftNode, term: Term): void {
  node.term = term;
  node.vote = node.id;
  node.verified = NO_INDEX;
  node.role = 'candidate';
  clearRole(node, null);
  restartElectionTimer(node);
}

/**
 * Called when a message shows who leads this term. The node then waits for a new election timeout before it
 * campaigns. If the node has not voted in this term, it records a vote for the leader, so that it cannot vote
 * for another candidate. This prevents the following scenario. The node is removed, loses its log and commit
 * index, and is added again. With an empty log, it accepts any candidate. Because the set of voters has
 * changed since the election, its vote can then elect a second leader in the same term.
 */
function acknowledgeLeader(node: RaftNode, leader: NodeId): void {
  if (node.vote === null) node.vote = leader;
  node.electionElapsed = 0;
}

function clearRole(node: RaftNode, leader: NodeId | null): void {
  failReads(node);
  node.leader = leader;
  node.votes = new Map();
  node.progress = new Map();
  node.transfer = null;
  node.uncommittedBytes = 0;
}
