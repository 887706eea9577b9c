/**
 * The consensus core as its driver (`runtime/datastore/replica.ts`) sees it: messages, ticks and proposals go
 * in, a `Ready` comes out. It is synchronous and uses no clock, disk or network, so the same inputs always
 * give the same outputs. The rules are in the files that this file imports.
 */
import { onLostTouch, standIfLeaderless } from './election.ts';
import { invariant } from './invariant.ts';
import { RaftLog } from './log.ts';
import { isChanging, type MembershipTarget, proposeConfiguration } from './membership.ts';
import { emptyOutbox, isReplacing, type RaftNode, restartElectionTimer } from './node.ts';
import { propose } from './proposals.ts';
import { emptyReads, requestRead } from './reads.ts';
import { hasReady, onPersisted, type SavedVote, takeReady } from './ready.ts';
import { receive } from './receive.ts';
import {
  compactionLimit,
  holdsCommitNews,
  onSnapshotFailed,
  onSnapshotMade,
  onSnapshotSent,
} from './replication.ts';
import { tick } from './tick.ts';
import { transferLeadership } from './transfer.ts';
import type {
  Entry,
  HardState,
  LogIndex,
  Message,
  NodeId,
  ProposalOutcome,
  RaftStatus,
  Ready,
  SnapshotMeta,
} from './types.ts';
import { NO_INDEX, NO_TERM, toIndex, toTerm } from './units.ts';
import { isWellFormed } from './validation.ts';

export interface RaftOptions {
  readonly id: NodeId;
  /**
   * The state that the log storage recovered. `base` is the position up to which the log was compacted. A new
   * node that joins a cluster has no hard state, and its base has index 0, term 0 and the empty
   * configuration. The base of a cluster's first node has a configuration with this node as the only voter.
   */
  readonly recovered: {
    readonly hardState: HardState | null;
    readonly base: SnapshotMeta;
    readonly entries: readonly Entry[];
  };
  /** The election timeout in ticks is random, in [electionTicks, 2 * electionTicks). */
  readonly electionTicks: number;
  readonly heartbeatTicks: number;
  /** Returns a number in [0, 1). */
  readonly random: () => number;
  /** Maximum size of the entries in one message. Default: 256 KiB. */
  readonly maxAppendBytes?: number;
  /** Maximum number of append messages in flight to one follower. Default: 64. */
  readonly maxInflight?: number;
  /** Maximum size of the entries in flight to one follower; one message may exceed it. Default: 8 MiB. */
  readonly maxInflightBytes?: number;
}

export class Raft {
  readonly #node: RaftNode;
  /** The last term and vote that were given to the driver. */
  #saved: SavedVote;

  constructor(options: RaftOptions) {
    this.#node = createNode(options);
    const { hardState } = options.recovered;
    this.#saved = { term: hardState?.term ?? NO_TERM, vote: hardState?.vote ?? null };
  }

  /** Handles a message from any peer. Invalid messages are dropped. */
  step(message: Message): void {
    if (isWellFormed(message, this.#node.id)) receive(this.#node, message);
  }

  tick(): void {
    tick(this.#node);
  }

  /**
   * Reports that the incoming connection from node `id` has closed. If node `id` was the leader, this node
   * forgets the leader and returns true.
   */
  lostTouch(id: NodeId): boolean {
    return onLostTouch(this.#node, id);
  }

  /** Stands for election now instead of after the timeout, unless a leader is known. */
  standIfLeaderless(): void {
    standIfLeaderless(this.#node);
  }

  /**
   * Appends a command, if this node leads. An accepted command is not yet committed: wait for it in
   * `Ready.committed`.
   */
  propose(data: Uint8Array): ProposalOutcome {
    return propose(this.#node, data);
  }

  /**
   * Changes the members to exactly these voters and learners. If at most one voter is added or removed, this
   * is one direct step. Else the leader goes through a joint configuration, which it leaves by itself.
   * Returns 'busy' if another change is in progress, or if the leader has not yet committed an entry in its
   * term. Each new voter must already be a learner that has caught up, or the result is 'busy' too. An
   * invalid configuration also gets 'busy'.
   */
  proposeConfiguration(target: MembershipTarget): ProposalOutcome {
    return proposeConfiguration(this.#node, target);
  }

  /**
   * Asks for a linearizable read. The answer is in `Ready.reads` under the same context, which must not be
   * reused. If its index is null, no leader could confirm the read: ask again.
   */
  requestRead(context: string): void {
    requestRead(this.#node, context);
  }

  /**
   * Transfers leadership to a voter. Until the transfer succeeds or an election timeout has passed, proposals
   * return 'busy'.
   */
  transferLeadership(to: NodeId): ProposalOutcome {
    return transferLeadership(this.#node, to);
  }

  /**
   * Whether a follower still lacks the newest commit index. Followers learn it with the next entries, which
   * follow at once in a busy cluster. Without entries they learn it after `releaseCommitNews` or with the
   * next heartbeat. This saves two of the four messages that a single write needs for each follower.
   */
  get holdsCommitNews(): boolean {
    return holdsCommitNews(this.#node);
  }

  /** Sends the commit index to followers now, instead of with the next entries. */
  releaseCommitNews(): void {
    this.#node.commitNewsReleased = true;
  }

  /**
   * Must be called after a write of this follower was proposed. The follower then gets entries without delay,
   * and learns at once when the write is committed.
   */
  hurry(follower: NodeId): void {
    this.#node.progress.get(follower)?.hurry(this.#node.log.lastIndex);
  }

  /**
   * Whether any follower rests, which means that it gets no further entries until `endRests` is called. While
   * this is true, the driver must call `endRests` every few milliseconds.
   */
  get hasRests(): boolean {
    for (const { resting } of this.#node.progress.values()) if (resting) return true;
    return false;
  }

  endRests(): void {
    for (const progress of this.#node.progress.values()) progress.resting = false;
  }

  /** Changes the election timeout, to adapt to slower or faster disks and machines. */
  setElectionTicks(ticks: number): void {
    invariant(Number.isInteger(ticks) && ticks > 0, `${ticks} is not a valid election timeout in ticks`);
    if (ticks === this.#node.electionTicks) return;
    this.#node.electionTicks = ticks;
    const { electionElapsed } = this.#node;
    restartElectionTimer(this.#node);
    this.#node.electionElapsed = electionElapsed;
  }

  hasReady(): boolean {
    return hasReady(this.#node, this.#saved);
  }

  takeReady(): Ready {
    const ready = takeReady(this.#node, this.#saved);
    if (ready.hardState !== null) this.#saved = ready.hardState;
    return ready;
  }

  /**
   * Reports that this Ready and all before it are durable. Only now does the node count its own copy of the
   * entries and its own vote.
   */
  persisted(readyNumber: number): void {
    onPersisted(this.#node, readyNumber);
  }

  /**
   * Reports that the state machine has applied all entries up to this index. Also call it once after each
   * start, with the index that the state machine has reached: entries up to there are not handed out again.
   */
  applied(index: LogIndex): void {
    const { log } = this.#node;
    if (index > log.applied) log.applied = index;
    if (index > log.handedOut) log.handedOut = index;
  }

  /**
   * Removes the entries up to an index, because the state machine is durable up to there. Returns the new
   * base, which the log storage must record.
   * The base may be lower than requested: entries stay if they are not durable in the log yet, or if a
   * follower that fetches a snapshot still needs them. While a snapshot is being installed, the base does not
   * change.
   */
  compact(index: LogIndex): SnapshotMeta {
    const { log } = this.#node;
    if (isReplacing(this.#node)) return this.#node.settledBase;
    const target = Math.min(index, compactionLimit(this.#node));
    if (target <= log.base.index) return log.base;
    const base = log.metaAt(toIndex(target));
    invariant(base !== null, `no entry at ${target} to compact to`);
    log.compactTo(base);
    this.#node.settledBase = base;
    return base;
  }

  /**
   * The lowest index to which the log must be compacted so that the remaining entries have at most this size.
   */
  lowestBaseFor(bytes: number): LogIndex {
    return this.#node.log.lowestBaseFor(bytes);
  }

  /**
   * Reports the index of the snapshot that the driver made for this follower. The leader keeps the entries
   * after that index, so that the follower can continue from there.
   */
  snapshotMade(to: NodeId, session: number, index: LogIndex): void {
    if (this.#node.role === 'leader') onSnapshotMade(this.#node, to, session, index);
  }

  /**
   * Reports that the driver has delivered the bytes of a snapshot at this index to the follower. The core
   * then sends the follower the message `installSnapshot`.
   */
  snapshotSent(to: NodeId, session: number, index: LogIndex): void {
    if (this.#node.role === 'leader') onSnapshotSent(this.#node, to, session, index);
  }

  snapshotFailed(to: NodeId, session: number): void {
    if (this.#node.role === 'leader') onSnapshotFailed(this.#node, to, session);
  }

  /** Whether this node leads, and has no other replica. It then needs no ticks. */
  get leadsAlone(): boolean {
    return this.#node.role === 'leader' && this.#node.progress.size === 0;
  }

  status(): RaftStatus {
    const { id, role, term, leader, log, progress, transfer } = this.#node;
    return {
      id,
      role,
      term,
      leader,
      commit: log.commit,
      lastIndex: log.lastIndex,
      lastTerm: log.lastTerm,
      firstIndex: log.firstIndex,
      logBytes: log.bytes,
      configuration: log.configuration,
      changing: isChanging(this.#node),
      progress: [...progress.values()].map((each) => each.describe()),
      transferTarget: transfer?.to ?? null,
    };
  }
}

function createNode(options: RaftOptions): RaftNode {
  const { recovered, electionTicks, heartbeatTicks } = options;
  invariant(
    heartbeatTicks > 0 && electionTicks > heartbeatTicks,
    'heartbeatTicks must be greater than 0 and lower than electionTicks',
  );
  const { hardState, base, entries } = recovered;
  const log = new RaftLog(base, entries);
  // The log ends before the stored commit index only if the node has discarded its log to become a spare (a
  // node that stores no log). The node then does not vote until its log reaches that index again.
  const voteFloor = toIndex((hardState?.commit ?? 0) > log.lastIndex ? hardState!.commit : 0);
  log.commit = toIndex(Math.max(base.index, Math.min(hardState?.commit ?? 0, log.lastIndex)));
  const term = toTerm(Math.max(hardState?.term ?? 0, log.lastTerm));
  const node: RaftNode = {
    id: options.id,
    random: options.random,
    heartbeatTicks,
    maxAppendBytes: options.maxAppendBytes ?? 256 * 1024,
    commitNewsReleased: false,
    maxInflight: options.maxInflight ?? 64,
    maxInflightBytes: options.maxInflightBytes ?? 8 * 1024 * 1024,
    voteFloor,
    log,
    electionTicks,
    term,
    vote: term === hardState?.term ? hardState.vote : null,
    role: 'follower',
    leader: null,
    electionElapsed: 0,
    electionTimeout: electionTicks,
    votes: new Map(),
    verified: NO_INDEX,
    progress: new Map(),
    sessions: 0,
    matches: 0,
    heartbeatElapsed: 0,
    uncommittedBytes: 0,
    transfer: null,
    reads: emptyReads(),
    outbox: emptyOutbox(),
    pending: [],
    readyNumber: 0,
    snapshotReady: null,
    settledBase: base,
  };
  restartElectionTimer(node);
  return node;
}
