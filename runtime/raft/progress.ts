/**
 * The leader's view of one follower's log, and of the messages in flight to that follower. The states:
 * `probe` looks for the index where the logs agree, one message at a time. `replicate` sends entries without
 * waiting for each response. `snapshot` waits for the driver to deliver a snapshot, because the entries that
 * the follower needs were compacted away.
 */
import type { LogIndex, NodeId, Progress } from './types.ts';
import { NO_INDEX, toIndex } from './units.ts';

/** A follower does not rest for this many ticks after it has forwarded a request of a client. */
const HURRIED_TICKS = 2;

export class FollowerProgress {
  readonly id: NodeId;
  /**
   * Identifies the current replication stream. Responses from an earlier stream are ignored: a member that
   * was removed and re-added within a term would otherwise be credited with entries that it no longer has.
   */
  session: number;
  state: Progress['state'] = 'probe';
  match: LogIndex = NO_INDEX;
  next: LogIndex;
  silentTicks = 0;
  /**
   * `probe` only: send no further append request until the follower has responded to the last one or to a
   * heartbeat.
   */
  waiting = false;
  /**
   * `replicate` only: ask the follower whether it has all entries that were sent. A message may be lost, or
   * the follower's disk may have lost entries.
   */
  verify = false;
  /** The highest commit index that was sent to the follower with an append request. */
  commitSent: LogIndex = NO_INDEX;
  /**
   * A client of the follower waits until this index is committed. Until `commitSent` has reached it, each new
   * commit index is sent at once, even without entries.
   */
  awaitedIndex: LogIndex = NO_INDEX;
  /** While this is above 0, the follower does not rest (`pacing.ts`). */
  hurriedTicks = 0;
  resting = false;
  /**
   * Orders followers that have the same `match`: the follower with the lower `matchOrder` has confirmed that
   * index first.
   */
  matchOrder = 0;
  /** The newest read-index round that the follower has confirmed. */
  readRound = 0;
  /**
   * While the follower gets a snapshot, the leader keeps the log entries after this index. The follower needs
   * them after the snapshot.
   */
  keepAfter: LogIndex | null = null;
  /** The last index and the size of the entries of each message in flight; oldest first. */
  #inflight: { readonly lastIndex: LogIndex; readonly bytes: number }[] = [];
  #inflightBytes = 0;

  constructor(id: NodeId, session: number, next: LogIndex) {
    this.id = id;
    this.session = session;
    this.next = next;
  }

  get inflight(): number {
    return this.#inflight.length;
  }

  get inflightBytes(): number {
    return this.#inflightBytes;
  }

  sent(lastIndex: LogIndex, bytes: number): void {
    this.#inflight.push({ lastIndex, bytes });
    this.#inflightBytes += bytes;
    this.next = toIndex(lastIndex + 1);
  }

  /** Records that the follower has all entries up to this index. */
  matched(index: LogIndex): void {
    if (index > this.match) this.match = index;
    if (this.next <= index) this.next = toIndex(index + 1);
    while (this.#inflight.length > 0 && this.#inflight[0]!.lastIndex <= index) {
      this.#inflightBytes -= this.#inflight.shift()!.bytes;
    }
    this.waiting = false;
  }

  /** Records that a client of this follower waits for this index. Entries are then sent at once too. */
  hurry(index: LogIndex): void {
    this.hurriedTicks = HURRIED_TICKS;
    if (index > this.awaitedIndex) this.awaitedIndex = index;
  }

  becomeProbe(next: LogIndex): void {
    this.#enter('probe');
    this.next = next > this.match ? next : toIndex(this.match + 1);
  }

  becomeReplicate(): void {
    this.#enter('replicate');
    this.keepAfter = null;
    this.next = toIndex(this.match + 1);
  }

  becomeSnapshot(session: number, keepAfter: LogIndex): void {
    this.#enter('snapshot');
    this.session = session;
    this.keepAfter = keepAfter;
  }

  /**
   * Records that the follower has lost entries, and begins a new stream, so that earlier responses are
   * ignored.
   */
  regress(session: number, match: LogIndex): void {
    this.match = match;
    this.session = session;
    this.becomeProbe(toIndex(match + 1));
  }

  describe(): Progress {
    const { id, match, next, state, silentTicks } = this;
    return { id, match, next, state, silentTicks };
  }

  #enter(state: Progress['state']): void {
    this.state = state;
    this.#inflight = [];
    this.#inflightBytes = 0;
    this.waiting = false;
    this.verify = false;
  }
}
