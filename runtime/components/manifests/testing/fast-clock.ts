/** A clock on which time passes faster, so that a test need not wait for minutes. */
import { type Clock, realClock } from '../../../base/clock.ts';

export function fastClock(factor: number): Clock {
  return {
    now: () => realClock.now() * factor,
    wallNow: realClock.wallNow,
    after: (milliseconds, run) => realClock.after(milliseconds / factor, run),
  };
}
