/** Notices when the wall clock is set. Timers are monotonic, so those that wait for a date are then wrong. */
import { type Clock, pause } from '../../../base/clock.ts';

const everyMilliseconds = 10_000;
const minStepMilliseconds = 10_000;

/** Calls `onStep` after each step in either direction. Small steps add up. Resolves when `signal` aborts. */
export async function followClockSteps(clock: Clock, signal: AbortSignal, onStep: () => void): Promise<void> {
  let knownMilliseconds = clock.wallNow() - clock.now();
  while (!signal.aborted) {
    const offsetMilliseconds = clock.wallNow() - clock.now();
    if (Math.abs(offsetMilliseconds - knownMilliseconds) >= minStepMilliseconds) {
      knownMilliseconds = offsetMilliseconds;
      onStep();
    }
    await pause(clock, everyMilliseconds, signal);
  }
}
