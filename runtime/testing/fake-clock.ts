/** A clock that only moves when a test sets it forward. */
import type { Clock } from '../base/clock.ts';

export interface FakeClock extends Clock {
  /** Sets the clock forward. Timers that become due meanwhile fire in their order, each at its own time. */
  readonly advance: (milliseconds: number) => Promise<void>;
  readonly timers: () => number;
}

export function fakeClock(): FakeClock {
  let nowMilliseconds = 0;
  let timers: { readonly dueMilliseconds: number; readonly run: () => void }[] = [];
  return {
    now: () => nowMilliseconds,
    wallNow: () => Date.UTC(2026, 0, 1) + nowMilliseconds,
    after: (milliseconds, run) => {
      const timer = { dueMilliseconds: nowMilliseconds + Math.max(0, milliseconds), run };
      timers.push(timer);
      return () => {
        timers = timers.filter((one) => one !== timer);
      };
    },
    advance: async (milliseconds) => {
      const endMilliseconds = nowMilliseconds + milliseconds;
      for (;;) {
        await settle();
        const next = timers.reduce<(typeof timers)[number] | null>(
          (first, one) => (first === null || one.dueMilliseconds < first.dueMilliseconds ? one : first),
          null,
        );
        if (next === null || next.dueMilliseconds > endMilliseconds) break;
        timers = timers.filter((one) => one !== next);
        nowMilliseconds = next.dueMilliseconds;
        next.run();
      }
      nowMilliseconds = endMilliseconds;
      await settle();
    },
    timers: () => timers.length,
  };
}

/** Waits for 20 turns of the event loop, so that chains of promises and callbacks that are ready can run. */
export async function settle(): Promise<void> {
  for (let turns = 0; turns < 20; turns += 1) await new Promise((resolve) => setImmediate(resolve));
}
