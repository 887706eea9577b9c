/** Decides when a site next asks the bucket, and keeps the reason of the last failure. */

import { backoff } from '../../base/backoff.ts';
import type { MonotonicClock } from '../../base/clock.ts';
import { randomFraction } from '../../base/host/random.ts';
import { messageOf } from '../../base/message-of.ts';
import { requestedPause } from '../downloads/download-error.ts';

const firstRetrySeconds = 5;
/** A site whose state keeps changing reports at most this often. */
const minPauseMilliseconds = 30_000;

interface Round {
  readonly at: number;
  /** Its length, as a share of the interval. It spreads out sites that have started together. */
  readonly jitter: number;
}

/** The present round of each subject. All work for one site is due together, so it can share a connection. */
const rounds = new WeakMap<object, Round>();

export class Pace {
  /** Null if the last attempt has succeeded. */
  problem: string | null = null;
  readonly #clock: MonotonicClock;
  readonly #intervalSeconds: () => number;
  #subject: object | null = null;
  #round: Round | null = null;
  #last = { at: -Infinity, failures: 0, requestedMilliseconds: 0 };

  constructor(clock: MonotonicClock, intervalSeconds: () => number) {
    this.#clock = clock;
    this.#intervalSeconds = intervalSeconds;
  }

  /** Runs `work` if it is due, or if its subject is another one than last time. Never rejects. */
  async run(
    subject: object,
    work: () => Promise<void>,
    { isUrgent = false, isImmediate = false } = {},
  ): Promise<void> {
    const round = this.#roundOf(subject);
    const urgent = isUrgent ? minPauseMilliseconds : Infinity;
    const usual = isImmediate || round !== this.#round ? 0 : urgent;
    const pause = this.#last.failures === 0 ? usual : this.#retryMilliseconds(round);
    if (subject === this.#subject && this.#clock.now() - this.#last.at < pause) return;
    [this.#subject, this.#round] = [subject, round];
    const attempt = { at: this.#clock.now() };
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

  #roundOf(subject: object): Round {
    const [now, last] = [this.#clock.now(), rounds.get(subject)];
    if (last !== undefined && now - last.at < this.#intervalSeconds() * 1_000 * last.jitter) return last;
    const round = { at: now, jitter: 0.935 + randomFraction() * 0.04 };
    rounds.set(subject, round);
    return round;
  }

  #retryMilliseconds({ jitter }: Round): number {
    const { failures, requestedMilliseconds } = this.#last;
    const seconds = backoff(failures, { first: firstRetrySeconds, max: this.#intervalSeconds() });
    return Math.max(seconds * 1_000 * jitter, requestedMilliseconds);
  }
}
