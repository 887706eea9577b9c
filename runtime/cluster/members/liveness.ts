/**
 * Decides for the leader which nodes are online.
 *
 * A replica (a voter or standby) gets consensus messages all the time. It is judged by its answers, and by
 * whether a connection to it can be opened. A spare is judged by its reports. The caller passes the time.
 */
import type { NodeId, RaftStatus } from '../../raft/types.ts';
import { offlineMilliseconds, type ReportBook } from './reports.ts';

/** A node counts as steady once it has been online for this long. */
const steadyMilliseconds = 10_000;
/** A new member that has not become steady within this time no longer counts as joining. */
const joiningMilliseconds = 120_000;

export interface LivenessOptions {
  readonly self: NodeId;
  /** Tick length of the consensus core. */
  readonly tickMilliseconds: number;
  /** The present election timeout, which depends on the speed of the machine. */
  readonly electionMilliseconds: () => number;
  /**
   * How long a node has been unreachable for consensus messages; null if there is a connection, or if no
   * connection was attempted.
   */
  readonly unreachableMilliseconds: (id: NodeId) => number | null;
}

export class Liveness {
  readonly #options: LivenessOptions;
  readonly #book: ReportBook;
  readonly #onlineSince = new Map<NodeId, number>();
  /** When each member appeared; null if it was there before this leader, or has become steady. */
  readonly #joinedAt = new Map<NodeId, number | null>();
  #leadingSince: number | null = null;

  constructor(options: LivenessOptions, book: ReportBook) {
    this.#options = options;
    this.#book = book;
  }

  /**
   * Records when each node came online. `LeaderDuties` calls this in every round.
   * @param status null if this node does not lead
   */
  update(ids: readonly NodeId[], status: RaftStatus | null, now: number): void {
    if (status === null) {
      this.#leadingSince = null;
      this.#onlineSince.clear();
      this.#joinedAt.clear();
      return;
    }
    const isFirst = this.#leadingSince === null;
    this.#leadingSince ??= now;
    for (const id of new Set(this.#joinedAt.keys()).difference(new Set(ids))) this.#joinedAt.delete(id);
    for (const id of ids) {
      if (!this.isOnline(id, status, now)) this.#onlineSince.delete(id);
      else if (!this.#onlineSince.has(id)) this.#onlineSince.set(id, now);
      if (isFirst || this.isSteady(id, now)) this.#joinedAt.set(id, null);
      else if (!this.#joinedAt.has(id)) this.#joinedAt.set(id, now);
    }
  }

  /** Whether the node is not lost, and has answered or reported to this leader. */
  isOnline(id: NodeId, status: RaftStatus, now: number): boolean {
    if (id === this.#options.self) return true;
    const isReported = this.#book.isFresh(id, now);
    const progress = status.progress.find((each) => each.id === id);
    if (progress === undefined) return isReported;
    return !this.isLost(id, status, now) && (isReported || progress.match > 0);
  }

  /**
   * Whether the node's seat should go to another node. A new leader has not heard from any node yet, so each
   * node gets time to answer: its silence is counted only from the start of this leadership.
   */
  isLost(id: NodeId, status: RaftStatus, now: number): boolean {
    const { self, tickMilliseconds, unreachableMilliseconds } = this.#options;
    const electionMilliseconds = this.#options.electionMilliseconds();
    if (id === self) return false;
    const progress = status.progress.find((each) => each.id === id);
    if (progress === undefined) {
      const leadingFor = now - (this.#leadingSince ?? now);
      return leadingFor >= offlineMilliseconds && !this.#book.isFresh(id, now);
    }
    const silence = progress.silentTicks * tickMilliseconds;
    if (silence >= 2 * electionMilliseconds) return true;
    // If the replica cannot be reached, a shorter silence is enough. This detects a killed process early,
    // because its machine refuses connections at once. If the replica has never answered this leader (`match`
    // is 0), being unreachable is enough, because it may already have been silent under the previous leader.
    const isSilent = silence >= electionMilliseconds || progress.match === 0;
    return isSilent && (unreachableMilliseconds(id) ?? 0) >= electionMilliseconds;
  }

  /** Whether this node has led for too short a time to have heard from all others. */
  isNew(now: number): boolean {
    return now - (this.#leadingSince ?? now) < 2 * this.#options.electionMilliseconds();
  }

  /** Whether this leader is too new to know if the node is online. */
  isAwaited(id: NodeId, status: RaftStatus, now: number): boolean {
    const limit = Math.max(offlineMilliseconds, 2 * this.#options.electionMilliseconds());
    const isEarly = now - (this.#leadingSince ?? now) < limit;
    return isEarly && !this.isOnline(id, status, now) && !this.isLost(id, status, now);
  }

  /** Whether the node is a new member that is still starting. `update` may not have seen it yet. */
  isJoining(id: NodeId, now: number): boolean {
    const at = this.#joinedAt.get(id);
    return this.#leadingSince !== null && at !== null && now - (at ?? now) < joiningMilliseconds;
  }

  isSteady(id: NodeId, now: number): boolean {
    const since = this.#onlineSince.get(id);
    return since !== undefined && now - since >= steadyMilliseconds;
  }
}
