/**
 * Elections (sections 3.4 and 3.6.1 of the Raft dissertation) with pre-vote (9.6). Nodes that have recently
 * heard from a leader ignore vote requests (4.2.3), so that neither a returning nor a removed node disturbs a
 * working cluster. The vote requests of a leadership transfer are the only exception.
 */
import { votingMembers } from './configuration.ts';
import { entryBytes } from './log.ts';
import {
  hasConfirmedEntries,
  isPromotable,
  type RaftNode,
  restartElectionTimer,
  send,
  sendAfterPersist,
} from './node.ts';
import { appendEmpty, matchProgressToConfiguration } from './proposals.ts';
import { countVotes } from './quorum.ts';
import { becomeCandidate, becomeFollower, becomePreCandidate } from './roles.ts';
import type { NodeId, TimeoutNow, VoteRequest, VoteResponse } from './types.ts';
import { HIGHEST_NUMBER, toIndex, toTerm } from './units.ts';

/** Starts a pre-vote campaign. A node that must not stand for election waits for another timeout instead. */
export function onElectionTimeout(node: RaftNode): void {
  if (!isPromotable(node) || node.term + 1 > HIGHEST_NUMBER) {
    becomeFollower(node, node.term, null);
    restartElectionTimer(node);
    return;
  }
  becomePreCandidate(node);
  askForVotes(node, true, false);
  takeVote(node, node.id, true);
}

/**
 * Handles the loss of the connection from another node. If the other node was the leader, this node forgets
 * the leader, and can vote at once. If the old leader sends another message, this node follows it again.
 * Forgetting the leader early is as safe as waiting for the election timeout. Returns false if the other node
 * was not the leader.
 */
export function onLostTouch(node: RaftNode, id: NodeId): boolean {
  if (node.role !== 'follower' || node.leader !== id) return false;
  becomeFollower(node, node.term, null);
  return true;
}

/** Stands for election without waiting for the timeout, unless a leader is known. */
export function standIfLeaderless(node: RaftNode): void {
  if (node.role === 'follower' && node.leader === null) onElectionTimeout(node);
}

/**
 * Stands for election because the leader transfers its leadership to this node. A pre-vote is not needed,
 * because the leader agrees.
 */
export function onTimeoutNow(node: RaftNode, message: TimeoutNow): void {
  if (node.role !== 'follower' || message.from !== node.leader || !isPromotable(node)) return;
  campaign(node, true);
}

/** Whether a live leader is known. If so, vote requests are ignored, except in a leadership transfer. */
export function hearsLeader(node: RaftNode): boolean {
  return node.role === 'leader' || (node.leader !== null && node.electionElapsed < node.electionTicks);
}

/** Answers a vote request for this node's current term, or a pre-vote request for this or a later term. */
export function onVoteRequest(node: RaftNode, message: VoteRequest): void {
  if (!hasConfirmedEntries(node)) return;
  const { preVote, from } = message;
  // Grant a pre-vote for any later term. Grant a vote if none was given in this term and no leader is known.
  // Grant it again to the same candidate, because the first response may have been lost.
  const free = preVote
    ? message.term > node.term
    : node.vote === from || (node.vote === null && node.leader === null);
  const granted = free && node.log.isUpToDate(message.lastIndex, message.lastTerm);
  if (preVote) {
    const term = granted ? message.term : node.term;
    send(node, from, { type: 'voteResponse', term, preVote, granted });
    return;
  }
  if (granted) {
    node.vote = from;
    node.electionElapsed = 0;
  }
  // Respond only when the vote is on disk. Otherwise the node could vote twice after a restart.
  sendAfterPersist(node, from, { type: 'voteResponse', term: node.term, preVote, granted });
}

export function onVoteResponse(node: RaftNode, message: VoteResponse): void {
  const awaited = message.preVote ? 'preCandidate' : 'candidate';
  if (node.role !== awaited || !votingMembers(node.log.configuration).includes(message.from)) return;
  // Ignore a pre-vote that was granted to an earlier campaign.
  if (message.preVote && message.granted && message.term !== node.term + 1) return;
  takeVote(node, message.from, message.granted);
}

/** Counts the node's vote for itself, because its term and vote are now on disk. */
export function onOwnVotePersisted(node: RaftNode): void {
  if (node.role === 'candidate' && node.vote === node.id) takeVote(node, node.id, true);
}

function takeVote(node: RaftNode, from: NodeId, granted: boolean): void {
  // Count only the first response of each voter.
  if (!node.votes.has(from)) node.votes.set(from, granted);
  const result = countVotes(node.log.configuration, node.votes);
  if (result === 'pending') return;
  if (result === 'lost') becomeFollower(node, node.term, null);
  else if (node.role === 'preCandidate') campaign(node, false);
  else becomeLeader(node);
}

function campaign(node: RaftNode, transfer: boolean): void {
  becomeCandidate(node, toTerm(node.term + 1));
  askForVotes(node, false, transfer);
}

function askForVotes(node: RaftNode, preVote: boolean, transfer: boolean): void {
  const { lastIndex, lastTerm } = node.log;
  const term = preVote ? toTerm(node.term + 1) : node.term;
  const queue = preVote ? send : sendAfterPersist;
  for (const id of votingMembers(node.log.configuration)) {
    if (id !== node.id)
      queue(node, id, { type: 'voteRequest', term, preVote, lastIndex, lastTerm, transfer });
  }
}

function becomeLeader(node: RaftNode): void {
  node.role = 'leader';
  node.leader = node.id;
  node.votes = new Map();
  node.heartbeatElapsed = 0;
  node.electionElapsed = 0;
  const { log } = node;
  // After a restart, the state machine may have applied entries that the log had not yet marked as committed.
  // Mark them now: a new leader has all committed entries.
  if (log.applied > log.commit) log.commit = log.applied;
  const uncommitted = log.slice(toIndex(log.commit + 1), log.lastIndex, Number.POSITIVE_INFINITY);
  node.uncommittedBytes = uncommitted.reduce((sum, entry) => sum + entryBytes(entry), 0);
  matchProgressToConfiguration(node);
  // With an entry of its own term, the leader can commit the entries of earlier terms (section 3.6.2).
  appendEmpty(node);
}
