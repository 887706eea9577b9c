/**
 * Writes the output of the Raft core (`Ready` objects) to the log, one batch at a time. All output that
 * arrives during a sync is written together in the next batch (group commit). If the disk is full, the queue
 * waits for space and writes the batch again, because nothing in it has been confirmed yet. Any other failure
 * stops the node.
 */

import type { Entry, HardState, LogIndex, Ready, SnapshotMeta } from '../raft/types.ts';
import { addDuration, noDurations } from './activity.ts';
import { pause, type StoreClock } from './clock.ts';
import { type LogStorage, LogStorageError } from './log/log-storage.ts';

export interface PersistHandlers {
  /** Replaces the state with a snapshot. Called before the log records the snapshot. */
  readonly installState: (meta: SnapshotMeta) => void;
  /** Called when a batch of Readys is durable. Batches are reported in order. */
  readonly onDurable: (batch: readonly Ready[]) => void;
  /** Called with true if the disk is full, and with false after each successful write. */
  readonly onFull: (full: boolean) => void;
  readonly onFailed: (error: unknown) => void;
}

const retryMilliseconds = 1_000;

export class PersistQueue {
  readonly durations = noDurations();
  readonly #log: LogStorage;
  readonly #clock: StoreClock;
  readonly #handlers: PersistHandlers;
  #queue: Ready[] = [];
  #working: Promise<void> | null = null;
  #closed = false;
  #hardState: HardState | null;
  #durableIndex: LogIndex;
  /** Start time of the current write; null if there is none. */
  #writingSince: number | null = null;

  /** `hardState` and `durableIndex` describe what the log already contains. */
  constructor(
    log: LogStorage,
    hardState: HardState | null,
    durableIndex: LogIndex,
    clock: StoreClock,
    handlers: PersistHandlers,
  ) {
    this.#log = log;
    this.#clock = clock;
    this.#hardState = hardState;
    this.#durableIndex = durableIndex;
    this.#handlers = handlers;
  }

  /** The last entry that is durable on this node's disk. */
  get durableIndex(): LogIndex {
    return this.#durableIndex;
  }

  /** The term and vote on disk. */
  get hardState(): HardState | null {
    return this.#hardState;
  }

  /** How long the current write has been waiting for the disk; 0 if there is none. */
  get waitingMilliseconds(): number {
    return this.#writingSince === null ? 0 : this.#clock.now() - this.#writingSince;
  }

  push(ready: Ready): void {
    this.#queue.push(ready);
  }

  /** Starts to write the queue, unless it is already being written. */
  run(): Promise<void> {
    if (this.#queue.length > 0) this.#working ??= this.#work();
    return this.#working ?? Promise.resolve();
  }

  /** Resolves when nothing is being written. */
  async settled(): Promise<void> {
    await this.#working;
  }

  /**
   * Must be called after the log was reset. `durableIndex` is the new end of the log, and `hardState` the
   * term and vote that the log has kept.
   */
  restart(durableIndex: LogIndex, hardState: HardState | null): void {
    this.#hardState = hardState;
    this.#queue = [];
    this.#durableIndex = durableIndex;
  }

  /** From now on, a write that fails because the disk is full is not repeated. */
  close(): void {
    this.#closed = true;
  }

  async #work(): Promise<void> {
    while (this.#queue.length > 0) {
      const batch = this.#queue;
      this.#queue = [];
      if (!(await this.#persist(mergeReadies(batch)))) break;
      this.#handlers.onDurable(batch);
    }
    this.#working = null;
  }

  /** Writes a batch. Returns false if the write failed and is not repeated. */
  async #persist(batch: Batch): Promise<boolean> {
    if (batch.base) this.#handlers.installState(batch.base);
    if (batch.hardState === null && batch.base === null && batch.entries.length === 0) return true;
    for (;;) {
      this.#writingSince ??= this.#clock.now();
      try {
        await this.#log.append(batch);
        addDuration(this.durations, this.waitingMilliseconds);
        this.#writingSince = null;
        this.#hardState = batch.hardState ?? this.#hardState;
        this.#durableIndex = batch.entries.at(-1)?.index ?? batch.base?.index ?? this.#durableIndex;
        this.#handlers.onFull(false);
        return true;
      } catch (error) {
        if (!(error instanceof LogStorageError) || error.code !== 'diskFull') {
          this.#handlers.onFailed(error);
          return false;
        }
        this.#writingSince = null;
        this.#handlers.onFull(true);
        if (this.#closed) return false;
        await pause(this.#clock, retryMilliseconds);
      }
    }
  }
}

interface Batch {
  readonly hardState: HardState | null;
  readonly base: SnapshotMeta | null;
  readonly entries: readonly Entry[];
}

/**
 * Combines several Readys into one batch. If a later Ready has entries from index N on, they replace all
 * earlier entries from index N on.
 */
export function mergeReadies(readies: readonly Ready[]): Batch {
  let hardState: HardState | null = null;
  let base: SnapshotMeta | null = null;
  let entries: Entry[] = [];
  for (const ready of readies) {
    hardState = ready.hardState ?? hardState;
    if (ready.snapshot) {
      base = ready.snapshot;
      entries = [];
    }
    const first = ready.entries[0];
    const last = entries.at(-1);
    if (first && last && first.index <= last.index)
      entries = entries.filter((entry) => entry.index < first.index);
    entries.push(...ready.entries);
  }
  return { hardState, base, entries };
}
