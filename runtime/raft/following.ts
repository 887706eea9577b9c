/**
 * The follower's side of replication (section 3.5 of the Raft dissertation). The follower checks that the
 * leader's entries continue its own log, replaces conflicting entries, moves the commit index, and accepts
 * snapshots. It confirms entries only when they are on its disk.
 */
import { lowerPending, type RaftNode, replaceTail, send, sendAfterPersist } from './node.ts';
import type { AppendRequest, Entry, Heartbeat, InstallSnapshot, LogIndex } from './types.ts';
import { lowerIndex, toIndex } from './units.ts';

export function onAppendRequest(node: RaftNode, message: AppendRequest): void {
  const { log } = node;
  if (message.previousIndex < log.commit) {
    // The message is late, or the leader does not know this node's commit index. Confirm the entries up to
    // that index, because every leader has the same committed entries.
    accept(node, message, log.commit);
    return;
  }
  if (log.termAt(message.previousIndex) !== message.previousTerm) {
    reject(node, message);
    return;
  }
  const fresh = withoutKnown(node, message.entries);
  // Committed entries must never be replaced. A leader that tries to replace them is faulty: ignore its
  // message.
  if (fresh[0] !== undefined && fresh[0].index <= log.commit) return;
  replaceTail(node, fresh);
  if (node.verified > log.lastIndex) node.verified = log.lastIndex;
  const last = toIndex(message.previousIndex + message.entries.length);
  accept(node, message, last);
  advanceCommitTo(node, message.commit);
}

export function onHeartbeat(node: RaftNode, message: Heartbeat): void {
  advanceCommitTo(node, message.commit);
  const { session, readRound } = message;
  send(node, message.from, { type: 'heartbeatResponse', term: node.term, session, readRound });
}

/**
 * Replaces the log with a snapshot whose bytes the driver already has. Keeps the log if it already contains
 * everything that the snapshot covers.
 */
export function onInstallSnapshot(node: RaftNode, message: InstallSnapshot): void {
  const { snapshot } = message;
  const { log } = node;
  if (snapshot.index > log.commit && log.termAt(snapshot.index) === snapshot.term) {
    verifyUpTo(node, snapshot.index);
    advanceCommitTo(node, snapshot.index);
  } else if (snapshot.index > log.commit) {
    lowerPending(node, log.commit);
    log.restore(snapshot);
    node.outbox.snapshot = snapshot;
    node.verified = snapshot.index;
  }
  accept(node, message, log.commit);
}

function accept(node: RaftNode, message: AppendRequest | InstallSnapshot, index: LogIndex): void {
  verifyUpTo(node, index);
  const { term } = node;
  const { session } = message;
  const answer = { type: 'appendResponse', term, session, accepted: true, index } as const;
  sendAfterPersist(node, message.from, { ...answer, hintIndex: index, hintTerm: term });
}

/**
 * Rejects the entries, and tells the leader the highest index at which the logs may still agree. The leader
 * can then skip whole terms (end of section 3.5).
 */
function reject(node: RaftNode, message: AppendRequest): void {
  const { log, term } = node;
  const { session, previousIndex: index } = message;
  const hintIndex = log.lastWithTermAtMost(index, message.previousTerm);
  const hintTerm = log.termAt(hintIndex) ?? log.base.term;
  send(node, message.from, {
    type: 'appendResponse',
    term,
    session,
    accepted: false,
    index,
    hintIndex,
    hintTerm,
  });
}

/** Skips the leading entries that are already in the log with the same term. */
function withoutKnown(node: RaftNode, entries: readonly Entry[]): readonly Entry[] {
  const first = entries.findIndex((entry) => node.log.termAt(entry.index) !== entry.term);
  return first === -1 ? [] : entries.slice(first);
}

function verifyUpTo(node: RaftNode, index: LogIndex): void {
  if (index > node.verified) node.verified = index;
}

/** Moves the commit index, but only as far as the log is known to agree with the leader's. */
function advanceCommitTo(node: RaftNode, commit: LogIndex): void {
  const reached = lowerIndex(commit, node.verified);
  if (reached > node.log.commit) node.log.commit = reached;
}
