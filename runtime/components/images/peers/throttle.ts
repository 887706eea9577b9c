/** Limits the rate of all transfers of a node together. */
import { type Clock, pause } from '../../../base/clock.ts';

/** Unused time is saved up to this limit, because timers are late. */
const burstMilliseconds = 100;

/** Returns a function that resolves when these bytes may be sent. */
export function openThrottle(clock: Clock, megabitsPerSecond: () => number) {
  let freeAt = Number.NEGATIVE_INFINITY;
  return async (bytes: number, signal: AbortSignal): Promise<void> => {
    freeAt = Math.max(freeAt, clock.now() - burstMilliseconds) + (8 * bytes) / (1000 * megabitsPerSecond());
    if (freeAt > clock.now()) await pause(clock, freeAt - clock.now(), signal);
  };
}
