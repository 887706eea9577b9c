/**
 * Limits the size of the log on disk and in memory. Old entries are not needed any more when the state itself
 * is durable. Both the number and the total size of the kept entries are limited, because a single value can
 * be larger than a mebibyte.
 */
import type { Raft } from '../raft/raft.ts';
import type { LogIndex } from '../raft/types.ts';
import type { LogStorage } from './log/log-storage.ts';

export interface CompactionBounds {
  /**
   * Number of applied entries that stay in the log, so that a node that was offline for a short time needs no
   * snapshot.
   */
  readonly keepEntries: number;
  /** Number of applied entries after which the log is compacted again. */
  readonly compactEvery: number;
  /**
   * The log is also compacted when its entries are larger than this in total. The newest entries are then
   * kept, up to half of this size.
   */
  readonly keepBytes: number;
}

export interface CompactionParts {
  readonly raft: () => Raft;
  readonly log: LogStorage;
  /** Resolves with true if the state on disk has everything that was applied before the call. */
  readonly checkpoint: () => Promise<boolean>;
  readonly bounds: CompactionBounds;
  readonly onFailed: (error: unknown) => void;
}

export class LogCompaction {
  readonly #parts: CompactionParts;
  #working: Promise<void> | null = null;
  /**
   * If the last compaction attempt removed nothing, this records the applied index and the log size at that
   * time. Otherwise both are 0. A checkpoint costs a sync, so the next attempt waits until the log has grown.
   */
  #inVain = { applied: 0, bytes: 0 };

  constructor(parts: CompactionParts) {
    this.#parts = parts;
  }

  /** Starts a compaction if it is due. Call this after entries were applied. */
  consider(applied: LogIndex): void {
    if (this.#working === null && this.#isDue(applied)) this.#working = this.#compact(applied);
  }

  /** Resolves when no compaction is running. */
  async settled(): Promise<void> {
    await this.#working;
  }

  #isDue(applied: LogIndex): boolean {
    const { keepEntries, compactEvery, keepBytes } = this.#parts.bounds;
    const { firstIndex, logBytes } = this.#parts.raft().status();
    const tooMany = applied - firstIndex >= keepEntries + compactEvery;
    const isNews =
      applied - this.#inVain.applied >= compactEvery || logBytes - this.#inVain.bytes >= keepBytes / 4;
    return (tooMany || logBytes > keepBytes) && isNews;
  }

  async #compact(applied: LogIndex): Promise<void> {
    const { raft, log, checkpoint, onFailed } = this.#parts;
    const core = raft();
    const before = core.status().firstIndex;
    try {
      // Do nothing if the node has reset its log meanwhile and has a new core.
      if ((await checkpoint()) && raft() === core) await log.compact(core.compact(this.#target(applied)));
    } catch (error) {
      onFailed(error);
    }
    const { firstIndex, logBytes } = core.status();
    this.#inVain = firstIndex === before ? { applied, bytes: logBytes } : { applied: 0, bytes: 0 };
    this.#working = null;
  }

  #target(applied: LogIndex): LogIndex {
    const { keepEntries, keepBytes } = this.#parts.bounds;
    const core = this.#parts.raft();
    const byWeight = core.status().logBytes > keepBytes ? core.lowestBaseFor(keepBytes / 2) : 0;
    return Math.min(applied, Math.max(applied - keepEntries, byWeight)) as LogIndex;
  }
}
