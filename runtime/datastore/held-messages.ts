/**
 * The timers for the messages that a Raft leader holds back: a new commit index, and the entries for
 * followers that get them in batches. Such a follower "rests" between two batches (`raft/pacing.ts`).
 */
import type { Raft } from '../raft/raft.ts';
import type { Cancel, StoreClock } from './clock.ts';

/** Usually the next append request is sent within this time, and already contains the commit index. */
const commitNewsMilliseconds = 5;
/** The length of a rest. A resting follower, and the watches that it serves, lag by at most this time. */
const restMilliseconds = 20;

export class HeldMessages {
  readonly #clock: StoreClock;
  readonly #onReleased: () => void;
  #cancelNews: Cancel | null = null;
  #cancelRests: Cancel | null = null;

  /** @param onReleased called when the core has messages to send */
  constructor(clock: StoreClock, onReleased: () => void) {
    this.#clock = clock;
    this.#onReleased = onReleased;
  }

  /** Starts or cancels the timers. Must be called after the output of the Raft core was carried out. */
  consider(raft: Raft): void {
    if (raft.holdsCommitNews) {
      this.#cancelNews ??= this.#clock.after(commitNewsMilliseconds, () => {
        this.#cancelNews = null;
        raft.releaseCommitNews();
        this.#onReleased();
      });
    } else {
      this.#cancelNews?.();
      this.#cancelNews = null;
    }
    if (!raft.hasRests) return;
    this.#cancelRests ??= this.#clock.after(restMilliseconds, () => {
      this.#cancelRests = null;
      raft.endRests();
      this.#onReleased();
    });
  }

  close(): void {
    this.#cancelNews?.();
    this.#cancelRests?.();
  }
}
