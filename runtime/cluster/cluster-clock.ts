/**
 * The cluster's own time in seconds. Each node takes the latest time that the leader has stored or reported,
 * and adds the seconds that have passed since then on its monotonic clock. While all nodes are off, this time
 * stands still. Expiry within the cluster uses this time, because a device's clock may say 1970 or 2099.
 */

import { monotonicNow } from '../base/host/time.ts';
import type { StateView } from '../datastore/state-machine/reading.ts';
import type { Store } from '../datastore/store.ts';
import { clockRecord, readClock } from './enrolment/records.ts';
import { putRecord } from './own-records.ts';

export interface ClusterClockOptions {
  readonly view: () => StateView;
  readonly store: Store;
  /**
   * Whether anything that expires, such as a token, is still valid at the time `now` (seconds). If so, the
   * time is stored more often.
   */
  readonly isNeeded: (now: number) => boolean;
}

const neededEverySeconds = 15;
const otherwiseEverySeconds = 600;
/** Rounding and a fast quartz can put a member this far ahead of its leader. */
const roundingSeconds = 2;

/** Whole numbers keep the sums exact. */
const monotonicMilliseconds = (): number => Math.floor(monotonicNow());

export class ClusterClock {
  readonly #options: ClusterClockOptions;
  /** The cluster's time minus this node's monotonic time. */
  #offsetMilliseconds = Number.NEGATIVE_INFINITY;
  #nextLook = 0;
  #heard = 0;
  /** Whether this clock stayed ahead of the leader's last answer. */
  #wasAhead = false;
  /** A restart loses at most the time between two writes. So members cannot move the clock any further. */
  #catchUpSeconds = otherwiseEverySeconds + neededEverySeconds;

  constructor(options: ClusterClockOptions) {
    this.#options = options;
  }

  /**
   * The time in seconds, as far as this node knows it. After a restart, the value lags behind until the
   * leader reports the time. If all nodes restart, the seconds since the time was last stored are lost.
   */
  now(): number {
    const counted = this.#counted();
    // The stored time can be of any age, so it is only a lower bound.
    const stored = readClock(this.#options.view());
    if (stored > counted) this.#set(stored);
    return Math.max(stored, counted);
  }

  /**
   * Adopts the time that the leader reports. Nodes with the role `spare` need this, because they have no
   * copy of the datastore. One answer may have been delayed, so it takes two in a row to set the clock back.
   */
  hear(seconds: number): void {
    if (seconds <= this.#heard) return;
    this.#heard = seconds;
    const counted = this.#counted();
    const isAhead = counted > seconds;
    if (counted < seconds || (isAhead && this.#wasAhead)) this.#set(seconds);
    this.#wasAhead = isAhead && !this.#wasAhead;
  }

  /** Adopts a member's later time. A leader that has just started knows only the stored time. */
  catchUp(seconds: number): void {
    const now = this.now();
    const gain = Math.min(seconds - now, this.#catchUpSeconds);
    if (gain <= roundingSeconds) return;
    this.#catchUpSeconds -= gain;
    this.#set(now + gain);
  }

  /**
   * Stores the time if necessary. The leader calls this in every round of its duties. Rejects with
   * `StoreError`.
   */
  async keep(): Promise<void> {
    const now = this.now();
    const waited = now - readClock(this.#options.view());
    if (waited < neededEverySeconds || (waited < otherwiseEverySeconds && !this.#isNeededNow(now))) return;
    await this.#options.store.transact({ success: [putRecord(clockRecord, now)] });
  }

  #counted(): number {
    return Math.floor((monotonicMilliseconds() + this.#offsetMilliseconds) / 1000);
  }

  #set(seconds: number): void {
    this.#offsetMilliseconds = seconds * 1000 - monotonicMilliseconds();
  }

  /**
   * Calls `isNeeded` at most once in `neededEverySeconds`, because that function may have to check thousands
   * of tokens.
   */
  #isNeededNow(now: number): boolean {
    if (now < this.#nextLook) return false;
    this.#nextLook = now + neededEverySeconds;
    return this.#options.isNeeded(now);
  }
}
