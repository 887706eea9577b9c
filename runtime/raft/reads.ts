/**
 * Linearizable reads (section 6.4). The leader notes its commit index and proves with a round of heartbeats
 * that it still leads. The read can be served as soon as that index is applied. Reads that arrive during a
 * round are all answered by the next round. A follower forwards its reads to the leader, and fails them if
 * the leader changes or does not respond. There are no lease reads, because they would have to trust clocks.
 */
import { votingMembers } from './configuration.ts';
import { type RaftNode, type ReadState, send, type WaitingRead } from './node.ts';
import { hasQuorum } from './quorum.ts';
import type { LogIndex, NodeId, ReadIndexRequest, ReadIndexResponse } from './types.ts';
import { lowerIndex } from './units.ts';

/**
 * If this many reads are waiting, answer further reads with "ask again" (a null index), so that they cannot
 * fill the memory.
 */
const MOST_WAITING_READS = 65_536;
/** A forwarded read fails after this many election timeouts without a response. */
const FORWARDED_TIMEOUTS = 10;

export function emptyReads(): ReadState {
  return { round: 0, running: null, queued: [], forwarded: new Map() };
}

/** Handles a read that was requested on this node. */
export function requestRead(node: RaftNode, context: string): void {
  if (node.role === 'leader') {
    queueRead(node, { from: node.id, context });
  } else if (node.leader !== null && node.reads.forwarded.size < MOST_WAITING_READS) {
    node.reads.forwarded.set(context, 0);
    send(node, node.leader, { type: 'readIndexRequest', term: node.term, context });
  } else {
    node.outbox.reads.push({ context, index: null });
  }
}

/** Handles a read that a follower forwarded. */
export function onReadIndexRequest(node: RaftNode, message: ReadIndexRequest): void {
  const read = { from: message.from, context: message.context };
  if (node.role !== 'leader') answer(node, read, null);
  else if (isConfirmedBy(node, message.from)) answer(node, read, node.log.commit);
  else queueRead(node, read);
}

/**
 * Whether a follower's read request can be answered without a round of heartbeats. That is the case if this
 * follower and the leader together form a quorum. The request has the leader's term, so both nodes were still
 * in that term after the read began. Therefore no leader of a later term can have existed when the read
 * began.
 */
function isConfirmedBy(node: RaftNode, follower: NodeId): boolean {
  const confirms = (id: NodeId) => id === node.id || id === follower;
  return hasCommittedInTerm(node) && hasQuorum(node.log.configuration, confirms);
}

/** Handles the leader's response to a forwarded read. */
export function onReadIndexResponse(node: RaftNode, message: ReadIndexResponse): void {
  if (message.from !== node.leader || !node.reads.forwarded.delete(message.context)) return;
  node.outbox.reads.push({ context: message.context, index: message.index });
}

/**
 * Starts a round if reads are waiting, no other round is running, and the leader has committed in its term.
 */
export function startReadRound(node: RaftNode): void {
  const { reads } = node;
  // If the configuration now has fewer voters, the responses so far may already be a quorum.
  finishReadRound(node);
  if (reads.queued.length === 0 || reads.running !== null || !hasCommittedInTerm(node)) return;
  reads.round++;
  reads.running = { index: node.log.commit, reads: reads.queued };
  reads.queued = [];
  for (const id of votingMembers(node.log.configuration)) sendHeartbeat(node, id);
  finishReadRound(node);
}

/** Answers the reads of the current round when a quorum has confirmed it. */
export function finishReadRound(node: RaftNode): void {
  const { reads } = node;
  if (reads.running === null) return;
  const confirmed = (id: NodeId) => id === node.id || (node.progress.get(id)?.readRound ?? 0) >= reads.round;
  if (!hasQuorum(node.log.configuration, confirmed)) return;
  const { index, reads: answered } = reads.running;
  reads.running = null;
  for (const read of answered) answer(node, read, index);
}

/**
 * Whether the leader has committed an entry of its own term. Before that, its commit index may be lower than
 * the previous leader's, so reads wait (section 6.4). Configuration changes are refused until then (section
 * 4.1).
 */
export function hasCommittedInTerm(node: RaftNode): boolean {
  return node.log.termAt(node.log.commit) === node.term;
}

export function sendHeartbeat(node: RaftNode, to: NodeId): void {
  const progress = node.progress.get(to);
  if (progress === undefined) return;
  const { match, session } = progress;
  // Send only an index up to which this follower's log is known to match: its other entries may conflict with
  // the leader's.
  const commit = lowerIndex(match, node.log.commit);
  send(node, to, { type: 'heartbeat', term: node.term, session, commit, readRound: node.reads.round });
}

/**
 * Answers all waiting reads with "ask again", because the node no longer leads, or no longer follows the
 * leader that it asked.
 */
export function failReads(node: RaftNode): void {
  const { reads } = node;
  const waiting = [...(reads.running?.reads ?? []), ...reads.queued];
  for (const read of waiting) answer(node, read, null);
  for (const context of reads.forwarded.keys()) node.outbox.reads.push({ context, index: null });
  node.reads = { ...emptyReads(), round: reads.round };
}

/**
 * Forwards a read again after each election timeout without a response, and finally fails it. The context
 * stays, so that a slow leader's response to an earlier request still counts.
 */
export function tickForwardedReads(node: RaftNode): void {
  for (const [context, before] of node.reads.forwarded) {
    const ticks = before + 1;
    if (node.leader === null || ticks >= FORWARDED_TIMEOUTS * node.electionTicks) {
      node.reads.forwarded.delete(context);
      node.outbox.reads.push({ context, index: null });
      continue;
    }
    node.reads.forwarded.set(context, ticks);
    if (ticks % node.electionTicks === 0)
      send(node, node.leader, { type: 'readIndexRequest', term: node.term, context });
  }
}

function queueRead(node: RaftNode, read: WaitingRead): void {
  if (node.reads.queued.length < MOST_WAITING_READS) node.reads.queued.push(read);
  else answer(node, read, null);
}

function answer(node: RaftNode, read: WaitingRead, index: LogIndex | null): void {
  if (read.from === node.id) {
    node.outbox.reads.push({ context: read.context, index });
    return;
  }
  // The follower can serve the read only when it knows that the index is committed.
  if (index !== null) node.progress.get(read.from)?.hurry(index);
  send(node, read.from, { type: 'readIndexResponse', term: node.term, context: read.context, index });
}
