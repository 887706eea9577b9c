/** Decides when a site next asks the bucket, and keeps the reason of the last failure. */
import type { MonotonicClock } from '../../../base/clock.ts';
import { messageOf } from '../../../base/message-of.ts';
import { requestedPause } from '../../downloads/download-error.ts';

const firstRetrySeconds = 5;
/** A site whose state keeps changing reports at most this often. */
const minPauseMilliseconds = 30_000;

export class Pace {
  /** Null if the last attempt has succeeded. */
  problem: string | null = null;
  readonly #clock: MonotonicClock;
  readonly #intervalSeconds: () => number;
  #subject: object | null = null;
  #last = { at: -Infinity, failures: 0, requestedMilliseconds: 0, jitter: 1 };

  constructor(clock: MonotonicClock, intervalSeconds: () => number) {
    this.#clock = clock;
    this.#intervalSeconds = intervalSeconds;
  }

  /** Runs `work` if it is due, or if its subject is another one than last time. Never rejects. */
  async run(subject: object, work: () => Promise<void>, { isUrgent = false } = {}): Promise<void> {
    if (subject === this.#subject && this.#clock.now() - this.#last.at < this.#pauseMilliseconds(isUrgent))
      return;
    this.#subject = subject;
    // The jitter spreads out sites that have started together, such as after a power cut.
    const attempt = { at: this.#clock.now(), jitter: 0.85 + Math.random() / 10 };
    try {
      await work();
      this.problem = null;
      this.#last = { ...attempt, failures: 0, requestedMilliseconds: 0 };
    } catch (error) {
      this.problem = messageOf(error);
      this.#last = {
        ...attempt,
        failures: this.#last.failures + 1,
        requestedMilliseconds: requestedPause(error),
      };
    }
  }

  #pauseMilliseconds(isUrgent: boolean): number {
    const { failures, requestedMilliseconds, jitter } = this.#last;
    const retrySeconds = failures === 0 ? Infinity : firstRetrySeconds * 2 ** failures;
    const usual = Math.min(this.#intervalSeconds(), retrySeconds) * 1_000 * jitter;
    return isUrgent && failures === 0
      ? Math.min(usual, minPauseMilliseconds)
      : Math.max(usual, requestedMilliseconds);
  }
}
