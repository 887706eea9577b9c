/**
 * Decides when the log is saved: every ten minutes, and soon after a warning.
 *
 * Frequent saves would wear out a flash card: each writes up to 16 KB of text and about 30 KB of overhead.
 * So saves caused by warnings are limited to one per ten minutes on average, with bursts of up to ten. The
 * worst case is 300 saves and 14 MB a day.
 */

export type Saving = ReturnType<typeof saveRegularly>;

export interface SavingOptions {
  /** Must not reject. */
  readonly save: () => Promise<void>;
  /** A monotonic clock. */
  readonly nowMilliseconds: () => number;
  /** Calls `run` once, after this time. Returns a function that cancels the call. */
  readonly after: (milliseconds: number, run: () => void) => () => void;
}

const regularMilliseconds = 600_000;
/**
 * The time from a warning to its save. Messages often come in bursts, and this delay lets one save cover the
 * whole burst.
 */
const hurryMilliseconds = 5_000;
/**
 * Saves after warnings are limited by a token bucket. It gains one token in this period, and holds at most
 * `maxHurriedSaves` tokens.
 */
const refillMilliseconds = 600_000;
const maxHurriedSaves = 10;

export function saveRegularly({ save, nowMilliseconds, after }: SavingOptions) {
  let saving = Promise.resolve();
  let isStopped = false;
  let left = maxHurriedSaves;
  let countedMilliseconds = nowMilliseconds();
  let cancelHurried: (() => void) | null = null;
  const run = (): Promise<void> => {
    saving = saving.then(save);
    return saving;
  };
  const repeat = (): (() => void) =>
    after(regularMilliseconds, () => {
      void run();
      cancelRegular = repeat();
    });
  let cancelRegular = repeat();
  const hurry = (): void => {
    if (isStopped || cancelHurried !== null) return;
    left = Math.min(maxHurriedSaves, left + (nowMilliseconds() - countedMilliseconds) / refillMilliseconds);
    countedMilliseconds = nowMilliseconds();
    const waitMilliseconds = Math.max(hurryMilliseconds, (1 - left) * refillMilliseconds);
    left -= 1;
    cancelHurried = after(waitMilliseconds, () => {
      cancelHurried = null;
      void run();
    });
  };
  // Save soon after the start, because earlier messages may say why this process was restarted.
  hurry();
  return {
    /** Saves soon, because something important was logged. */
    hurry,
    /** Saves for the last time. */
    stop: async () => {
      isStopped = true;
      cancelRegular();
      cancelHurried?.();
      await run();
    },
  };
}
