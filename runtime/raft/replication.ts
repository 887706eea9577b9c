/**
 * The leader's side of replication (section 3.5 of the Raft dissertation): what to send to each follower, how
 * to handle responses, and which entries are committed. Entries are sent before they are on the leader's own
 * disk (section 10.2.1). The leader counts its own copy only when that copy is on disk.
 */

import { entryBytes } from './log.ts';
import { isLeaderRemoved, leaveCommittedJoint } from './membership.ts';
import { type RaftNode, send } from './node.ts';
import { isHeldBack, mayRest } from './pacing.ts';
import type { FollowerProgress } from './progress.ts';
import { quorumIndex } from './quorum.ts';
import { finishReadRound, sendHeartbeat, startReadRound } from './reads.ts';
import { becomeFollower } from './roles.ts';
import { completeTransfer } from './transfer.ts';
import type { AppendResponse, Entry, HeartbeatResponse, LogIndex, NodeId, Term } from './types.ts';
import { toIndex } from './units.ts';

/**
 * While a follower fetches a snapshot, the leader's log keeps the entries after that snapshot, but only if
 * the log is at most this large. In a larger log they may be compacted away, and the follower then needs a
 * new snapshot.
 */
const MOST_BYTES_KEPT_FOR_SNAPSHOT = 64 * 1024 * 1024;

/**
 * Sends everything that may be sent now. Called when the driver asks for a Ready, so that messages contain
 * full batches.
 */
export function flushLeader(node: RaftNode): void {
  if (node.role !== 'leader') return;
  startReadRound(node);
  for (const progress of node.progress.values()) sendTo(node, progress);
  node.commitNewsReleased = false;
  completeTransfer(node);
}

/** Whether a reachable follower in the state `replicate` has not been sent the newest commit index yet. */
export function holdsCommitNews(node: RaftNode): boolean {
  if (node.role !== 'leader') return false;
  for (const progress of node.progress.values())
    if (isBehindOnCommit(node, progress) && !isHeldBack(node, progress)) return true;
  return false;
}

function isBehindOnCommit(node: RaftNode, progress: FollowerProgress): boolean {
  return (
    progress.state === 'replicate' &&
    progress.commitSent < node.log.commit &&
    progress.silentTicks < node.electionTicks
  );
}

export function broadcastHeartbeat(node: RaftNode): void {
  for (const id of node.progress.keys()) sendHeartbeat(node, id);
}

export function onAppendResponse(node: RaftNode, message: AppendResponse): void {
  const progress = node.progress.get(message.from);
  if (node.role !== 'leader' || progress === undefined) return;
  progress.silentTicks = 0;
  if (message.session !== progress.session) return;
  if (message.accepted) onAccepted(node, progress, message.index);
  else onRejected(node, progress, message);
}

export function onHeartbeatResponse(node: RaftNode, message: HeartbeatResponse): void {
  const progress = node.progress.get(message.from);
  if (node.role !== 'leader' || progress === undefined) return;
  progress.silentTicks = 0;
  if (message.session !== progress.session || message.readRound > node.reads.round) return;
  progress.waiting = false;
  if (progress.match + 1 < progress.next) progress.verify = true;
  if (message.readRound > progress.readRound) progress.readRound = message.readRound;
  finishReadRound(node);
}

/**
 * Moves the commit index to the highest index that a quorum has. Copies are counted only for entries of the
 * leader's own term; earlier entries are committed together with them (figure 3.7, section 3.6.2).
 */
export function advanceCommit(node: RaftNode): void {
  const { log } = node;
  const matchOf = (id: NodeId) =>
    id === node.id ? log.durable : (node.progress.get(id)?.match ?? toIndex(0));
  const reached = quorumIndex(log.configuration, matchOf);
  if (reached <= log.commit || log.termAt(reached) !== node.term) return;
  for (const entry of log.slice(toIndex(log.commit + 1), reached, Number.POSITIVE_INFINITY)) {
    node.uncommittedBytes -= entryBytes(entry);
  }
  log.commit = reached;
  leaveCommittedJoint(node);
  if (!isLeaderRemoved(node)) return;
  // Before the leader steps down, tell the other nodes that its removal is committed.
  flushLeader(node);
  broadcastHeartbeat(node);
  becomeFollower(node, node.term, null);
}

/**
 * Keeps the entries after the snapshot's index. The snapshot may be older than this follower's request,
 * because the driver may have made it for another follower.
 */
export function onSnapshotMade(node: RaftNode, to: NodeId, session: number, index: LogIndex): void {
  const progress = snapshotProgress(node, to, session);
  if (progress?.keepAfter != null && index < progress.keepAfter) progress.keepAfter = index;
}

/**
 * Tells a follower to install the snapshot that the driver has delivered to it. After the follower's
 * response, the leader continues with the entries after the snapshot.
 */
export function onSnapshotSent(node: RaftNode, to: NodeId, session: number, index: LogIndex): void {
  const progress = snapshotProgress(node, to, session);
  if (progress === null) return;
  const snapshot = index <= node.log.commit ? node.log.metaAt(index) : null;
  if (snapshot === null) {
    onSnapshotFailed(node, to, session);
    return;
  }
  send(node, to, { type: 'installSnapshot', term: node.term, session, snapshot });
  progress.becomeProbe(toIndex(index + 1));
  progress.waiting = true;
}

/**
 * Handles a snapshot that the driver could not deliver. The leader tries again when the follower has
 * responded to a heartbeat.
 */
export function onSnapshotFailed(node: RaftNode, to: NodeId, session: number): void {
  const progress = snapshotProgress(node, to, session);
  if (progress === null) return;
  progress.becomeProbe(toIndex(progress.match + 1));
  progress.waiting = true;
}

/**
 * The highest index to which the log may be compacted. While a reachable follower fetches a snapshot, the
 * entries after that snapshot are kept, unless the log is larger than `MOST_BYTES_KEPT_FOR_SNAPSHOT`.
 */
export function compactionLimit(node: RaftNode): LogIndex {
  let limit = Math.min(node.log.applied, node.log.durable, node.log.commit);
  if (node.log.bytes > MOST_BYTES_KEPT_FOR_SNAPSHOT) return toIndex(limit);
  for (const progress of node.progress.values()) {
    const { keepAfter } = progress;
    if (keepAfter !== null && progress.silentTicks < node.electionTicks) limit = Math.min(limit, keepAfter);
  }
  return toIndex(limit);
}

function snapshotProgress(node: RaftNode, to: NodeId, session: number): FollowerProgress | null {
  const progress = node.progress.get(to);
  const awaited = progress !== undefined && progress.state === 'snapshot' && progress.session === session;
  return awaited ? progress : null;
}

function onAccepted(node: RaftNode, progress: FollowerProgress, index: LogIndex): void {
  if (index > node.log.lastIndex) return;
  const news = index > progress.match;
  // Handle a response only if it confirms further entries, or if it can be the answer to the current probe.
  if (!news && !(progress.state === 'probe' && index === progress.match)) return;
  progress.matched(index);
  if (news) progress.matchOrder = ++node.matches;
  const goesOn = progress.state === 'probe' || index >= node.log.base.index;
  if (progress.state !== 'replicate' && goesOn) progress.becomeReplicate();
  if (news) advanceCommit(node);
}

function onRejected(node: RaftNode, progress: FollowerProgress, message: AppendResponse): void {
  if (progress.state === 'snapshot' || message.hintIndex > message.index) return;
  const meeting = node.log.lastWithTermAtMost(message.hintIndex, message.hintTerm);
  if (message.index <= progress.match) {
    // The follower no longer has an entry that it had acknowledged, so its disk has lost entries. Probe again
    // to find out which entries it has.
    if (meeting < progress.match) progress.regress(++node.sessions, meeting);
    return;
  }
  // While probing, only the response to the last probe counts. Others are late.
  if (progress.state === 'probe' && message.index !== progress.next - 1) return;
  progress.becomeProbe(toIndex(Math.min(message.index, meeting + 1)));
}

function sendTo(node: RaftNode, progress: FollowerProgress): void {
  if (progress.state === 'snapshot') return;
  if (progress.state === 'probe') {
    if (progress.waiting) return;
    progress.waiting = sendAppend(node, progress, node.maxAppendBytes);
    return;
  }
  if (isHeldBack(node, progress)) return;
  let sent = false;
  while (hasRoom(node, progress) && progress.next <= node.log.lastIndex) {
    if (!sendAppend(node, progress, node.maxAppendBytes)) return;
    sent = true;
  }
  if (sent) progress.resting = mayRest(node, progress);
  // If there are no entries to send, send an empty append request to announce a new commit index, or to check
  // that all entries arrived. Nodes that seem to be offline get only heartbeats.
  const isAwaited = progress.commitSent < progress.awaitedIndex;
  const mayTell = node.commitNewsReleased || isAwaited;
  const news = progress.verify || (mayTell && isBehindOnCommit(node, progress));
  if (!sent && news) sendAppend(node, progress, 0);
  progress.verify = false;
}

/**
 * Whether another message with entries may be sent to the follower. Both the number and the total size of the
 * messages in flight are limited: many small messages take the receiver's time, and a few large ones fill the
 * memory of both nodes.
 */
function hasRoom(node: RaftNode, progress: FollowerProgress): boolean {
  return progress.inflight < node.maxInflight && progress.inflightBytes < node.maxInflightBytes;
}

/**
 * Sends entries from `next` on; none if `maxBytes` is 0. Returns false if the follower needs a snapshot
 * instead.
 */
function sendAppend(node: RaftNode, progress: FollowerProgress, maxBytes: number): boolean {
  const { log } = node;
  const previousIndex = toIndex(progress.next - 1);
  const previousTerm = log.termAt(previousIndex);
  if (previousTerm === null) {
    askForSnapshot(node, progress);
    return false;
  }
  const entries = maxBytes === 0 ? [] : log.slice(progress.next, log.lastIndex, maxBytes);
  sendEntries(node, progress, previousIndex, previousTerm, entries);
  return true;
}

function sendEntries(
  node: RaftNode,
  progress: FollowerProgress,
  previousIndex: LogIndex,
  previousTerm: Term,
  entries: readonly Entry[],
): void {
  const { session } = progress;
  const { commit } = node.log;
  const { term } = node;
  send(node, progress.id, {
    type: 'appendRequest',
    term,
    session,
    previousIndex,
    previousTerm,
    entries,
    commit,
  });
  progress.commitSent = commit;
  const last = entries.at(-1);
  if (progress.state !== 'replicate' || last === undefined) return;
  const bytes = entries.reduce((sum, entry) => sum + entryBytes(entry), 0);
  progress.sent(last.index, bytes);
}

function askForSnapshot(node: RaftNode, progress: FollowerProgress): void {
  // Do not ask the driver for a snapshot for a node that is offline. A later call asks for it, after the node
  // has responded to a heartbeat.
  if (progress.silentTicks >= node.electionTicks) return;
  progress.becomeSnapshot(++node.sessions, node.log.applied);
  node.outbox.snapshotsToSend.push({ to: progress.id, session: progress.session });
}
