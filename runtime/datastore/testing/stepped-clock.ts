/**
 * A clock that a test advances in steps that are longer than most timers, so that a simulated year takes
 * minutes. A repeating timer fires at most once in a step, as on a busy machine.
 */
import type { Cancel, StoreClock } from '../clock.ts';

export interface SteppedClock extends StoreClock {
  advance(milliseconds: number): void;
}

interface Timer {
  readonly everyMilliseconds: number | null;
  readonly callback: () => void;
  due: number;
}

export function steppedClock(): SteppedClock {
  const timers = new Set<Timer>();
  let now = 0;
  const start = (due: number, callback: () => void, everyMilliseconds: number | null): Cancel => {
    const timer = { due, callback, everyMilliseconds };
    timers.add(timer);
    return () => timers.delete(timer);
  };
  return {
    now: () => now,
    after: (milliseconds, callback) => start(now + milliseconds, callback, null),
    every: (milliseconds, callback) => start(now + milliseconds, callback, milliseconds),
    advance: (milliseconds) => {
      now += milliseconds;
      const due = [...timers].filter((timer) => timer.due <= now).sort((a, b) => a.due - b.due);
      for (const timer of due) {
        if (!timers.has(timer)) continue;
        if (timer.everyMilliseconds === null) timers.delete(timer);
        else timer.due = now + timer.everyMilliseconds;
        timer.callback();
      }
    },
  };
}
