/** The clock of the controllers. Tests replace it with a clock that they advance themselves. */

import { afterSeconds, secondMilliseconds } from './every-second.ts';
import { clearTimeout, dateNow, monotonicNow, setTimeout } from './host/time.ts';
import { recentResults } from './recent-results.ts';

/** Measures durations, but does not know the date. */
export interface MonotonicClock {
  /** Monotonic milliseconds. */
  readonly now: () => number;
  /**
   * Calls `run` one time, after this delay. The returned function cancels the call.
   * @param isPoll lets the call come up to a second early, so that it can share a timer (`every-second.ts`)
   */
  readonly after: (milliseconds: number, run: () => void, isPoll?: boolean) => () => void;
}

export interface Clock extends MonotonicClock {
  /** Milliseconds since 1970. Use it only for times in API objects, because the clocks of machines differ. */
  readonly wallNow: () => number;
}

/** The timers of Node.js fire at once if the delay is longer than this, so `after` chains several. */
const maxDelayMilliseconds = 2 ** 31 - 1;

/** Rarer polls keep their own timers, so that they do not wake the thread in between. */
const maxSharedSeconds = 5;

export const realClock: Clock = {
  now: () => monotonicNow(),
  wallNow: () => dateNow(),
  after: (milliseconds, run, isPoll = false) => {
    const seconds = milliseconds / secondMilliseconds;
    if (isPoll && Number.isInteger(seconds) && seconds > 0 && seconds <= maxSharedSeconds)
      return afterSeconds(seconds, run);
    let timer: NodeJS.Timeout;
    const wait = (left: number): void => {
      timer =
        left > maxDelayMilliseconds
          ? setTimeout(wait, maxDelayMilliseconds, left - maxDelayMilliseconds)
          : setTimeout(run, Math.max(0, left));
    };
    wait(milliseconds);
    return () => clearTimeout(timer);
  },
};

/** Resolves after this time, or when `signal` aborts. `after` explains `isPoll`. */
export function pause(
  clock: MonotonicClock,
  milliseconds: number,
  signal: AbortSignal,
  { isPoll = false } = {},
): Promise<void> {
  return new Promise((resolve) => {
    if (signal.aborted) return resolve();
    const end = (): void => {
      callOff();
      signal.removeEventListener('abort', end);
      resolve();
    };
    const callOff = clock.after(milliseconds, end, isPoll);
    signal.addEventListener('abort', end, { once: true });
  });
}

/** Formats a Unix time as `metav1.Time`. */
export function timeOf(milliseconds: number): string {
  return textOfSecond(Math.floor(milliseconds / 1000));
}

const textOfSecond = recentResults(
  8,
  (second: number) => `${new Date(second * 1000).toISOString().slice(0, 19)}Z`,
);

/** Formats a Unix time as `metav1.MicroTime`. */
export function microTimeOf(milliseconds: number): string {
  return `${new Date(milliseconds).toISOString().slice(0, 23)}000Z`;
}
