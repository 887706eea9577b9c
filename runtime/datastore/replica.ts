/**
 * The replica of one node. It connects the Raft core with the disk, the clock and the network. The core
 * decides what to do (`Ready`), and this file does it in the required order: send messages, write to the log,
 * send the messages that depend on these writes, apply entries. Entries are applied only after they are
 * durable in this node's own log. Only a snapshot can put the state ahead of the log.
 */

import type { Log } from '../base/logging/log.ts';
import { messageOf } from '../base/message-of.ts';
import { Trigger } from '../base/repeat.ts';
import { Raft } from '../raft/raft.ts';
import type {
  AppendRequest,
  Entry,
  HardState,
  LogIndex,
  Message,
  NodeId,
  ProposalOutcome,
  RaftStatus,
  Ready,
  SnapshotMeta,
} from '../raft/types.ts';
import type { StoreActivity } from './activity.ts';
import { AdaptiveTiming } from './adaptive-timing.ts';
import { AlarmPause } from './alarm-pause.ts';
import { ApplyQueue } from './apply-queue.ts';
import type { Cancel, StoreDependencies } from './clock.ts';
import { type DiskProblem, decideDiskHealth } from './disk-health.ts';
import { growthOf } from './growing-commands.ts';
import { HeldMessages } from './held-messages.ts';
import { KeptBytes } from './kept-bytes.ts';
import type { LogStorage, LogStorageOptions } from './log/log-storage.ts';
import { type CompactionBounds, LogCompaction } from './log-compaction.ts';
import { type ExpectedCommand, PendingWork, type Urgency } from './pending-work.ts';
import { PersistQueue } from './persist-queue.ts';
import { blankBase, type RecoveredStorage, recoverStorage } from './recovery.ts';
import { type MadeSnapshot, OutgoingSnapshots, SnapshotReceiver } from './snapshots.ts';
import type { CommandResult } from './state-machine/commands.ts';
import type { StateMachine } from './state-machine/state-machine.ts';
import type { StateCopy, StateStorage } from './state-storage.ts';
import { WriteAheadLimit } from './write-ahead.ts';

export interface ReplicaOptions extends Omit<CompactionBounds, 'keepBytes'> {
  readonly id: NodeId;
  readonly dependencies: StoreDependencies;
  readonly logStorage: Omit<LogStorageOptions, 'dependencies'>;
  readonly state: StateStorage;
  /** True only for the node that creates the cluster, at its first start. */
  readonly founder: boolean;
  readonly heartbeatMilliseconds: number;
  /** The minimum election timeout. It is raised if disk, machine or network are slow. */
  readonly electionMilliseconds: number;
  /** The log is compacted when its entries are larger than this in total. Default: 32 MiB. */
  readonly keepBytes?: number;
  readonly log: Log;
  /** Passes a message to the network, which may lose it. */
  readonly send: (message: Message) => void;
  /** Transfers a snapshot to another node. Rejects if it did not arrive. */
  readonly shipSnapshot: (made: MadeSnapshot, to: NodeId) => Promise<void>;
  /** Called after the applied state has changed, so that watches can read the changes. */
  readonly onApplied: () => void;
  /** Called if the node cannot continue. */
  readonly onFatal: (message: string) => void;
}

/** While a write to the log has been pending for longer than this, the state is not committed to the disk. */
const silentMilliseconds = 1_000;
/**
 * After a process has ended, all nodes that were connected to it notice the lost connection within this time.
 */
const noticeMilliseconds = 10;
/** The time between the ticks of a leader that has nobody to send heartbeats to. */
const aloneTickMilliseconds = 1_000;
const defaultKeepBytes = 32 * 1024 * 1024;

/**
 * Raft itself fails a read whose leader is lost or silent. So this limit only ends the wait for a slow disk
 * or processor. It is long, because a repeated read would wait for even later entries.
 */
const maxReadMilliseconds = 10_000;

export class Replica {
  /**
   * Fires whenever the status or the state may have changed, which is often. Listeners must be quick, and may
   * only read the replica.
   */
  readonly changes = new Trigger();
  readonly #options: ReplicaOptions;
  readonly #log: LogStorage;
  readonly #pending: PendingWork;
  readonly #persisting: PersistQueue;
  readonly #compaction: LogCompaction;
  readonly #writeAhead: WriteAheadLimit;
  readonly #snapshots: OutgoingSnapshots;
  readonly #received: SnapshotReceiver;
  readonly #timing: AdaptiveTiming;
  readonly #applying: ApplyQueue;
  readonly #kept = new KeptBytes();
  readonly #alarmPause: AlarmPause;
  readonly #held: HeldMessages;
  #raft: Raft;
  #ticks: { readonly leftOut: number; readonly cancel: Cancel } | null = null;
  /** Contains `log` or `state` while a write to it fails because the disk is full. */
  readonly #full = new Set<'log' | 'state'>();
  #closed = false;
  #actingSoon = false;
  #paused = false;
  #appliedTerm = 0;
  #leaderChanges = 0;

  /** Recovers the node's storage and starts the replica. Throws the same errors as `recoverStorage`. */
  static async open(options: ReplicaOptions): Promise<Replica> {
    const { logStorage, dependencies, state, founder, id } = options;
    return new Replica(
      options,
      await recoverStorage({ ...logStorage, dependencies }, state, founder ? id : null),
    );
  }

  private constructor(options: ReplicaOptions, storage: RecoveredStorage) {
    const { clock } = options.dependencies;
    this.#options = options;
    this.#log = storage.log;
    this.#pending = new PendingWork(options.dependencies);
    this.#held = new HeldMessages(clock, () => this.#actSoon());
    const { hardState } = storage.log.recovered;
    const lastIndex = storage.entries.at(-1)?.index ?? storage.base.index;
    this.#persisting = new PersistQueue(storage.log, hardState, lastIndex, clock, {
      installState: (meta) => this.#installState(meta),
      onDurable: (batch) => this.#durable(batch),
      onFull: (full) => this.#setFull('log', full),
      onFailed: (error) => this.#fail(`The consensus log cannot be written: ${messageOf(error)}`),
    });
    this.#snapshots = new OutgoingSnapshots(() => this.copyState(), clock);
    this.#received = new SnapshotReceiver(options.state);
    this.#timing = new AdaptiveTiming({
      clock,
      syncMilliseconds: () => this.syncMilliseconds,
      heartbeatMilliseconds: options.heartbeatMilliseconds,
      electionMilliseconds: options.electionMilliseconds,
    });
    this.#applying = new ApplyQueue(storage.machine, {
      clock,
      state: options.state,
      durableIndex: () => this.#persisting.durableIndex,
      isDiskSilent: () => this.#persisting.waitingMilliseconds >= silentMilliseconds,
      onApplied: (entries, results) => this.#applied(entries, results),
      onFull: (full) => this.#setFull('state', full),
      onFailed: (error) => this.#fail(`The state cannot be written: ${messageOf(error)}`),
    });
    this.#raft = this.#createRaft(hardState, storage.base, storage.entries);
    this.#compaction = this.#createCompaction();
    this.#writeAhead = new WriteAheadLimit({
      isLong: () => options.state.isWriteAheadLong(),
      checkpoint: () => this.#checkpoint(),
      hold: () => this.#applying.hold(),
      onFailed: (error) =>
        options.log.warn(
          { reason: messageOf(error) },
          'the state could not be checkpointed; trying again later',
        ),
    });
    this.#alarmPause = new AlarmPause({
      member: options.id,
      random: options.dependencies.random,
      propose: (command) => this.#raft.propose(this.#kept.keep(command)),
      resultOf: (outcome) => this.#resultOf(outcome),
    });
    this.#standAtOnce();
    this.#act();
  }

  /** Length of one tick of the Raft core. */
  get tickMilliseconds(): number {
    return this.#timing.tickMilliseconds;
  }

  /** The lower bound of the current election timeout. */
  get electionMilliseconds(): number {
    return this.#timing.electionTicks * this.#timing.tickMilliseconds;
  }

  get machine(): StateMachine {
    return this.#applying.machine;
  }

  /** True after `close` or a fatal error. The state may then be closed at any time. */
  get hasStopped(): boolean {
    return this.#closed;
  }

  /** Why the node does not accept all writes at the moment; null if it accepts them. */
  get obstacle(): string | null {
    const problem = this.diskProblem;
    return problem === null || problem.stores ? null : problem.text;
  }

  /**
   * Why a command from another node cannot be accepted now; null if it can. If the disk is nearly but not
   * completely full, commands that do not make the data larger are still accepted. If a space alarm is active
   * too, all commands are accepted, because the state machine refuses growing ones itself.
   */
  refusalOf(command: Uint8Array): string | null {
    const { isSpaceAlarmed, view } = this.machine;
    const isOnlyLow = this.#full.size === 0 && this.isSpaceLow;
    if (isOnlyLow && (isSpaceAlarmed || growthOf(command, view) !== 'grows')) return null;
    return this.obstacle;
  }

  /** The problem with this node's disk, or null if there is none. */
  get diskProblem(): DiskProblem | null {
    return decideDiskHealth({
      isFull: this.#full.size > 0,
      isLow: this.isSpaceLow,
      waitingMilliseconds: this.#persisting.waitingMilliseconds,
      syncMilliseconds: this.syncMilliseconds,
    });
  }

  /** Whether the disk is so full that commands that make the data larger are refused. */
  get isSpaceLow(): boolean {
    return this.#options.state.isSpaceLow();
  }

  /** How long the log's last writes took until they were durable. */
  get syncMilliseconds(): readonly number[] {
    return this.#log.statistics().syncMilliseconds;
  }

  get activity(): Pick<StoreActivity, 'logWrites' | 'stateCommits' | 'leaderChanges'> {
    return {
      logWrites: this.#persisting.durations,
      stateCommits: this.#applying.commitDurations,
      leaderChanges: this.#leaderChanges,
    };
  }

  status(): RaftStatus {
    return this.#raft.status();
  }

  /**
   * Handles a message from another node. A snapshot message is ignored until the snapshot's data has been
   * received completely and checked.
   */
  step(message: Message): void {
    if (this.#closed || this.#paused) return;
    if (message.type === 'installSnapshot' && !this.#received.take(message.snapshot.index)) return;
    this.#timing.received(message);
    this.#raft.step(message.type === 'appendRequest' ? this.#keepEntries(message) : message);
    this.#actSoon();
  }

  /**
   * Must be called when the incoming connection from node `id` has closed, whether or not that node's process
   * has ended too. If node `id` was the leader, this node stands for election long before the timeout. The
   * voters stand for election one after the other, so that the votes are not split.
   */
  lostTouch(id: NodeId): void {
    if (this.#closed || this.#paused || !this.#raft.lostTouch(id)) return;
    const { voters } = this.#raft.status().configuration;
    const place = voters
      .filter((voter) => voter !== id)
      .toSorted()
      .indexOf(this.#options.id);
    if (place < 0) return;
    const raft = this.#raft;
    this.#options.dependencies.clock.after(noticeMilliseconds + place * this.tickMilliseconds, () => {
      if (this.#closed || this.#paused || raft !== this.#raft) return;
      raft.standIfLeaderless();
      this.#act();
    });
  }

  /**
   * Proposes an encoded command if this node is the leader. `result` resolves when the command is applied on
   * this node. It rejects with `LostError` if the result is unknown, for example because another leader's
   * entry took its place: propose the command again with the same id.
   */
  propose(
    data: Uint8Array,
    urgency: Urgency = 'now',
  ): ProposalOutcome | { readonly kind: 'proposed'; readonly result: Promise<CommandResult> } {
    const { isSpaceAlarmed, view } = this.machine;
    // The effect of a command on the size of the data matters only while space is short.
    const growth = isSpaceAlarmed || this.isSpaceLow ? growthOf(data, view) : 'frees';
    // Propose a growing command if the alarm is active: the state machine then refuses it, with the same
    // message on every replica.
    if (this.#full.size > 0 || (growth === 'grows' && !isSpaceAlarmed))
      return { kind: 'busy', reason: this.obstacle ?? '' };
    const outcome =
      isSpaceAlarmed && growth === 'keeps'
        ? this.#alarmPause.proposeBetween(data)
        : this.#raft.propose(this.#kept.keep(data));
    const result = this.#resultOf(outcome, urgency);
    if (result === null) return outcome as Exclude<ProposalOutcome, { kind: 'accepted' }>;
    this.#actSoon();
    return { kind: 'proposed', result };
  }

  /** The result of an accepted proposal; null if the core did not accept it. */
  #resultOf(outcome: ProposalOutcome, urgency?: Urgency): Promise<CommandResult> | null {
    return outcome.kind === 'accepted'
      ? this.#pending.expectResult(outcome.index, outcome.term, urgency)
      : null;
  }

  /** Changes the voters and learners; see `Raft.proposeConfiguration`. */
  proposeConfiguration(target: {
    readonly voters: readonly NodeId[];
    readonly learners: readonly NodeId[];
  }): ProposalOutcome {
    const outcome = this.#raft.proposeConfiguration(target);
    this.#act();
    return outcome;
  }

  transferLeadership(to: NodeId): ProposalOutcome {
    const outcome = this.#raft.transferLeadership(to);
    this.#act();
    return outcome;
  }

  /** Waits for a command that this node has forwarded to the leader; see `PendingWork.expectCommand`. */
  expectCommand(data: Uint8Array): ExpectedCommand {
    return this.#pending.expectCommand(data);
  }

  /** Sends the newest entry and its commit to a follower without delay; see `Raft.hurry`. */
  hurry(follower: NodeId): void {
    this.#raft.hurry(follower);
    this.#actSoon();
  }

  /**
   * Resolves with true when the local state has everything that was committed before the call. Resolves with
   * false if that could not be confirmed: then call this method again.
   */
  linearize(): Promise<boolean> {
    const read = this.#pending.expectRead(maxReadMilliseconds);
    this.#raft.requestRead(read.context);
    this.#act();
    return read.done;
  }

  /**
   * Removes some of the history that compaction has made unreadable. Returns false if there is nothing more
   * to remove now. Throws `StateError`.
   */
  sweep(maxChanges: number): boolean {
    return this.#applying.sweep(maxChanges);
  }

  /** A consistent copy of the locally applied state. */
  copyState(): Promise<StateCopy> {
    this.#applying.commit();
    return this.#options.state.copy();
  }

  /**
   * Handles the requests of a node that transfers a snapshot to this one. Returns null for other methods, and
   * after `close`.
   */
  serve(method: string, params: unknown): Promise<unknown> | null {
    if (this.#closed) return null;
    return this.#received.serve(method, params);
  }

  /** Deletes log and state, but keeps the term and vote. The node has no data afterwards (it is a spare). */
  async becomeBlank(): Promise<void> {
    // The old Raft core must not continue while its log is reset.
    this.#paused = true;
    await this.#settled();
    const hardState = this.#hardStateToKeep();
    try {
      await this.#log.reset(blankBase, hardState);
    } catch (error) {
      // The log was not reset, for example because the disk is full. The node continues in its old role.
      this.#paused = false;
      throw error;
    }
    this.#applying.clear();
    this.#received.discard();
    this.#persisting.restart(blankBase.index, hardState);
    this.#raft = this.#createRaft(hardState, blankBase, []);
    this.#paused = false;
    this.#options.onApplied();
    this.#actSoon();
  }

  /**
   * The hard state for the new log: the same term and vote, and the end of the old log as the commit index.
   * Until the new log has reached that index, this node does not vote (`RaftNode.voteFloor`).
   */
  #hardStateToKeep(): HardState {
    const { term, lastIndex } = this.#raft.status();
    const { hardState } = this.#persisting;
    const reached = Math.max(lastIndex, hardState?.commit ?? 0) as LogIndex;
    return { term: hardState?.term ?? term, vote: hardState?.vote ?? null, commit: reached };
  }

  async close(): Promise<void> {
    this.#closed = true;
    this.#persisting.close();
    this.#ticks?.cancel();
    this.#applying.stop();
    this.#held.close();
    this.#snapshots.close();
    this.#pending.failAll();
    await this.#settled();
    await this.#log.close();
    this.machine.close();
  }

  #createRaft(hardState: HardState | null, base: SnapshotMeta, entries: readonly Entry[]): Raft {
    const { id, dependencies } = this.#options;
    const raft = new Raft({
      id,
      recovered: { hardState, base, entries },
      electionTicks: this.#timing.electionTicks,
      heartbeatTicks: 1,
      random: dependencies.random,
    });
    raft.applied(this.machine.applied().index);
    return raft;
  }

  #createCompaction(): LogCompaction {
    const { keepEntries, compactEvery, keepBytes = defaultKeepBytes, log } = this.#options;
    return new LogCompaction({
      raft: () => this.#raft,
      log: this.#log,
      checkpoint: () => this.#checkpoint(),
      bounds: { keepEntries, compactEvery, keepBytes },
      onFailed: (error) =>
        log.warn({ reason: messageOf(error) }, 'the log could not be compacted; trying again later'),
    });
  }

  /** Resolves with true if everything that was applied before the call is durable in the state on disk. */
  async #checkpoint(): Promise<boolean> {
    this.#applying.commit();
    // If the disk is full or the node is stopping, the commit can fail. The log is then still needed.
    return this.#applying.isCommitted && this.#options.state.checkpoint();
  }

  /**
   * Lets a node that is the only voter elect itself at once: no other node can be the leader, so waiting for
   * the election timeout is pointless.
   */
  #standAtOnce(): void {
    const { voters } = this.#raft.status().configuration;
    const alone = voters.length === 1 && voters[0] === this.#options.id;
    for (let ticks = 0; alone && this.#raft.status().role === 'follower' && ticks < 10_000; ticks += 1)
      this.#raft.tick();
  }

  /** A leader without other replicas ticks rarely, only to adapt the election timeout to its disk. */
  #scheduleTicks(): void {
    const { tickMilliseconds } = this;
    const leftOut = this.#raft.leadsAlone ? Math.ceil(aloneTickMilliseconds / tickMilliseconds) - 1 : 0;
    if (leftOut === this.#ticks?.leftOut) return;
    this.#ticks?.cancel();
    this.#timing.restart();
    const { clock } = this.#options.dependencies;
    this.#ticks = {
      leftOut,
      cancel: clock.every((leftOut + 1) * tickMilliseconds, () => this.#tick(leftOut)),
    };
  }

  #tick(leftOut: number): void {
    if (this.#closed || this.#paused) return;
    this.#timing.ticked(leftOut);
    this.#raft.setElectionTicks(this.#timing.electionTicks);
    this.#raft.tick();
    this.#act();
  }

  /** Copies received entries, so that the large network buffers can be freed. */
  #keepEntries(message: AppendRequest): AppendRequest {
    const kept = ({ data, ...entry }: Entry): Entry => ({ ...entry, data: this.#kept.keep(data) });
    return message.entries.length === 0 ? message : { ...message, entries: message.entries.map(kept) };
  }

  #send(messages: readonly Message[]): void {
    for (const message of messages) {
      this.#timing.sent(message);
      this.#options.send(message);
    }
  }

  /**
   * Handles everything that arrives in one turn of the event loop together, so that one message to each node
   * and one write to the log are enough.
   */
  #actSoon(): void {
    if (this.#actingSoon) return;
    this.#actingSoon = true;
    queueMicrotask(() => {
      this.#actingSoon = false;
      this.#act();
    });
  }

  /** Carries out the core's output until there is no more. */
  #act(): void {
    while (!this.#closed && !this.#paused && this.#raft.hasReady()) {
      const ready = this.#raft.takeReady();
      this.#send(ready.messages);
      // Move the received file out of the way at once, because another transfer may begin before this
      // snapshot is installed.
      if (ready.snapshot) this.#options.state.beginReplacing();
      this.#applying.push(ready.committed);
      this.#persisting.push(ready);
      for (const { to, session } of ready.snapshotsToSend) void this.#sendSnapshot(to, session);
      for (const read of ready.reads) this.#pending.readConfirmed(read.context, read.index);
    }
    void this.#persisting.run();
    this.#apply();
    if (this.#closed || this.#paused) return;
    this.#held.consider(this.#raft);
    this.#scheduleTicks();
    this.changes.fire();
  }

  #durable(batch: readonly Ready[]): void {
    for (const ready of batch) {
      if (!this.#closed) this.#send(ready.messagesAfterPersist);
      this.#raft.persisted(ready.number);
    }
    this.#act();
  }

  #installState(meta: SnapshotMeta): void {
    this.#applying.install(meta);
    this.#options.log.info({ index: meta.index }, 'installed a snapshot from the leader');
    this.#pending.applied(this.machine.applied().index, new Map(), []);
    this.#options.onApplied();
  }

  #apply(): void {
    if (this.#closed) return;
    this.#applying.apply(this.#pending.mayBeLate);
    this.#pending.servable(this.machine.applied().index);
  }

  #applied(entries: readonly Entry[], results: ReadonlyMap<LogIndex, CommandResult>): void {
    const { index, term } = this.machine.applied();
    // Every leader begins its term with an entry.
    if (term !== this.#appliedTerm) this.#leaderChanges += 1;
    this.#appliedTerm = term;
    this.#raft.applied(index);
    this.#pending.applied(index, results, entries);
    this.#options.onApplied();
    this.changes.fire();
    this.#compaction.consider(index);
    this.#writeAhead.consider();
    if (this.#raft.hasReady()) this.#actSoon();
  }

  async #sendSnapshot(to: NodeId, session: number): Promise<void> {
    const { shipSnapshot, log } = this.#options;
    const raft = this.#raft;
    const oldestUseful = (): LogIndex => (raft.status().firstIndex - 1) as LogIndex;
    try {
      const index = await this.#snapshots.send(oldestUseful, (made) => {
        raft.snapshotMade(to, session, made.meta.index);
        return shipSnapshot(made, to);
      });
      raft.snapshotSent(to, session, index);
    } catch (error) {
      log.warn({ to, reason: messageOf(error) }, 'a snapshot could not be sent to a node; trying again');
      raft.snapshotFailed(to, session);
    }
    this.#act();
  }

  async #settled(): Promise<void> {
    await this.#persisting.settled();
    await this.#compaction.settled();
    await this.#writeAhead.settled();
  }

  /**
   * Records whether the log or the state has no disk space. The node accepts writes again when both have
   * space.
   */
  #setFull(part: 'log' | 'state', full: boolean): void {
    const before = this.#full.size;
    if (full) this.#full.add(part);
    else this.#full.delete(part);
    if (before === 0 && full) this.#options.log.error(this.obstacle ?? '');
    if (before > 0 && this.#full.size === 0)
      this.#options.log.info('the log and the state have disk space again');
  }

  #fail(message: string): void {
    if (this.#closed) return;
    this.#closed = true;
    this.#ticks?.cancel();
    this.#applying.stop();
    this.#pending.failAll();
    this.#options.onFatal(message);
  }
}
