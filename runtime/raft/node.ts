/**
 * The state of one node of the cluster, as plain mutable data. This file also has the operations that several
 * files share, such as queueing a message and replacing the end of the log.
 */
import { isVoter } from './configuration.ts';
import type { RaftLog } from './log.ts';
import type { FollowerProgress } from './progress.ts';
import type { Entry, LogIndex, Message, NodeId, RaftRole, Ready, SnapshotMeta, Term } from './types.ts';
import { toIndex } from './units.ts';

/** A message without `from` and `to`, which are added when it is queued. */
type Unaddressed<M> = M extends Message ? Omit<M, 'from' | 'to'> : never;
export type Outgoing = Unaddressed<Message>;

/**
 * A read that the leader has not answered yet. `from` is the leader itself or the follower that forwarded the
 * read.
 */
export interface WaitingRead {
  readonly from: NodeId;
  readonly context: string;
}

export interface ReadState {
  /** The newest round of heartbeats that was sent for reads; 0 before the first. */
  round: number;
  /** The reads that the current round will answer, and the read index to answer them with. */
  running: { readonly index: LogIndex; readonly reads: readonly WaitingRead[] } | null;
  /** The reads that the next round will answer. */
  queued: WaitingRead[];
  /** Reads that this follower has forwarded to the leader, by context, with their age in ticks. */
  forwarded: Map<string, number>;
}

/** A Ready that the driver has taken but not yet reported as persisted. */
export interface PendingReady {
  readonly number: number;
  readonly term: Term;
  /** The last log index of this Ready. Lowered if the log is truncated before the Ready is persisted. */
  lastIndex: LogIndex;
}

/** The contents of the next Ready. */
export interface Outbox {
  messages: Message[];
  messagesAfterPersist: Message[];
  snapshot: SnapshotMeta | null;
  reads: Ready['reads'][number][];
  snapshotsToSend: Ready['snapshotsToSend'][number][];
}

export interface RaftNode {
  readonly id: NodeId;
  readonly random: () => number;
  readonly heartbeatTicks: number;
  readonly maxAppendBytes: number;
  readonly maxInflight: number;
  readonly maxInflightBytes: number;
  /**
   * If this node discarded its log to become a spare (a node that stores no log), this is the index at which
   * the old log ended. Until the new log reaches this index, the node does not vote, because its vote could
   * elect a leader that lacks committed entries. 0 if the log is complete.
   */
  readonly voteFloor: LogIndex;
  /**
   * A new commit index is usually not announced in a separate message. It is piggybacked on the next
   * entries or the next heartbeat. After `releaseCommitNews`, it is sent at once.
   */
  commitNewsReleased: boolean;
  readonly log: RaftLog;
  electionTicks: number;

  term: Term;
  vote: NodeId | null;
  role: RaftRole;
  leader: NodeId | null;
  /**
   * Followers: ticks since they last heard from a live leader, granted a vote or began a campaign. Leaders:
   * ticks since they last asked followers to verify their logs.
   */
  electionElapsed: number;
  /** Random, in [electionTicks, 2 * electionTicks). */
  electionTimeout: number;

  /** Candidates: the responses so far, by voter. True is a granted vote. */
  votes: Map<NodeId, boolean>;
  /** Followers: the log is known to agree with the current leader's up to this index. */
  verified: LogIndex;

  /** The fields from here to `transfer` are used only on the leader. */
  progress: Map<NodeId, FollowerProgress>;
  sessions: number;
  /** The number of responses that have confirmed new entries. A follower's `matchOrder` is taken from it. */
  matches: number;
  heartbeatElapsed: number;
  uncommittedBytes: number;
  transfer: { readonly to: NodeId; elapsed: number; asked: boolean } | null;

  reads: ReadState;
  outbox: Outbox;
  pending: PendingReady[];
  readyNumber: number;
  /**
   * The number of the Ready that carries a snapshot. Later entries may be applied only after that snapshot is
   * installed.
   */
  snapshotReady: number | null;
  /**
   * The base of the log. While a snapshot is being installed, `log.base` is already the position of the
   * snapshot, but `settledBase` is still the previous base.
   */
  settledBase: SnapshotMeta;
}

export function emptyOutbox(): Outbox {
  return { messages: [], messagesAfterPersist: [], snapshot: null, reads: [], snapshotsToSend: [] };
}

/** Queues a message that does not depend on unsaved state. */
export function send(node: RaftNode, to: NodeId, message: Outgoing): void {
  node.outbox.messages.push({ ...message, from: node.id, to } as Message);
}

/**
 * Queues a message that depends on unsaved state, such as a vote. It is sent only when that state is on disk
 * (section 3.8).
 */
export function sendAfterPersist(node: RaftNode, to: NodeId, message: Outgoing): void {
  node.outbox.messagesAfterPersist.push({ ...message, from: node.id, to } as Message);
}

/** Whether the driver is still replacing the state machine with an accepted snapshot. */
export function isReplacing(node: RaftNode): boolean {
  return node.outbox.snapshot !== null || node.snapshotReady !== null;
}

/**
 * Whether the node is allowed to stand for election. It must be a voter in the newest configuration or in the
 * newest committed configuration. The second case matters if a log entry removes this node, and only this
 * node has that entry. No other node can then finish the change (end of section 4.2.2). A node whose state
 * machine is ahead of its log must not stand, because its log lacks committed entries.
 */
export function isPromotable(node: RaftNode): boolean {
  const { log } = node;
  if (log.applied > log.lastIndex) return false;
  const committed = log.metaAt(log.commit)?.configuration;
  const votes =
    isVoter(log.configuration, node.id) || (committed !== undefined && isVoter(committed, node.id));
  return votes && hasConfirmedEntries(node);
}

/** Replaces the end of the log with these entries, from the first one's index on. */
export function replaceTail(node: RaftNode, entries: readonly Entry[]): void {
  const first = entries[0];
  if (first === undefined) return;
  if (first.index <= node.log.lastIndex) {
    node.log.truncateFrom(first.index);
    lowerPending(node, toIndex(first.index - 1));
  }
  node.log.append(entries);
}

/**
 * Lowers the last index of Readys that are not on disk yet, because a later Ready will overwrite their
 * entries after `limit`.
 */
export function lowerPending(node: RaftNode, limit: LogIndex): void {
  for (const ready of node.pending) if (ready.lastIndex > limit) ready.lastIndex = limit;
}

/** Restarts the election timeout, with a new random duration (section 3.4). */
export function restartElectionTimer(node: RaftNode): void {
  node.electionElapsed = 0;
  node.electionTimeout = node.electionTicks + Math.floor(node.random() * node.electionTicks);
}

/**
 * Whether the log on this node's disk contains all entries that the node has ever acknowledged to a leader. A
 * node that lacks some of these entries must not take part in elections.
 */
export function hasConfirmedEntries(node: RaftNode): boolean {
  return node.log.durable >= node.voteFloor;
}
