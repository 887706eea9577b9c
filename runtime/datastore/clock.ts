/**
 * The clock and the random numbers that the datastore uses. They are passed in, so that a simulation can
 * control both.
 */

import { realClock as baseClock, type MonotonicClock } from '../base/clock.ts';
import { everySecond, secondMilliseconds } from '../base/every-second.ts';
import { randomBytes } from '../base/host/random.ts';
import { clearInterval, setInterval } from '../base/host/time.ts';

/** Cancels a timer. Does nothing if the timer has already fired or was cancelled. */
export type Cancel = () => void;

export interface StoreClock extends MonotonicClock {
  /** The first call may come early. */
  every(milliseconds: number, callback: () => void): Cancel;
}

export interface StoreDependencies {
  readonly clock: StoreClock;
  /** Returns a random number in [0, 1). */
  readonly random: () => number;
}

export const realClock: StoreClock = {
  now: baseClock.now,
  after: baseClock.after,
  every(milliseconds, callback) {
    if (milliseconds === secondMilliseconds) return everySecond(callback);
    const timer = setInterval(callback, milliseconds);
    return () => clearInterval(timer);
  },
};

export const realDependencies: StoreDependencies = {
  clock: realClock,
  // Use the system's secure generator, because unique identifiers are made from these numbers.
  random: () => randomBytes(6).readUIntBE(0, 6) / 2 ** 48,
};

/** Resolves after this many milliseconds of the given clock. */
export function pause(clock: StoreClock, milliseconds: number): Promise<void> {
  return new Promise((resolve) => clock.after(milliseconds, resolve));
}
