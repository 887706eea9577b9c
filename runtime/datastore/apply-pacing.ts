/**
 * Lets a busy leader apply entries in batches while only the clients of followers wait for them. A batch
 * needs one answer to each follower and one wake-up of the main thread. After a pause in the writes, the
 * first entry is applied at once.
 */
import type { Entry } from '../raft/types.ts';
import type { Cancel, StoreClock } from './clock.ts';

/** The time between two batches. The leader's watches lag by at most this time. */
const batchMilliseconds = 5;
/** A larger batch would hardly save more work, but would block the thread for longer. */
const maxBatchEntries = 64;

export class ApplyPacing {
  readonly #clock: StoreClock;
  readonly #onDue: () => void;
  #appliedAt = Number.NEGATIVE_INFINITY;
  #cancelWait: Cancel | null = null;

  /** @param onDue called when the entries that were held back must be applied */
  constructor(clock: StoreClock, onDue: () => void) {
    this.#clock = clock;
    this.#onDue = onDue;
  }

  /** Whether these entries wait for the next batch. If they do, `onDue` is called later. */
  holdsBack(entries: readonly Entry[]): boolean {
    const remaining = this.#appliedAt + batchMilliseconds - this.#clock.now();
    if (remaining <= 0 || entries.length >= maxBatchEntries) return false;
    // A change of the members or of the leader must take effect at once.
    if (entries.some(({ kind }) => kind !== 'command')) return false;
    this.#cancelWait ??= this.#clock.after(Math.ceil(remaining), () => {
      this.#cancelWait = null;
      this.#onDue();
    });
    return true;
  }

  /** Must be called when entries are applied. */
  applied(): void {
    this.#appliedAt = this.#clock.now();
    this.close();
  }

  close(): void {
    this.#cancelWait?.();
    this.#cancelWait = null;
  }
}
