/** Lets callers share expensive work, so that its cost does not grow with their number. */
import { type MonotonicClock, realClock } from './clock.ts';
import { clearTimeout, setTimeout } from './host/time.ts';

/** Its timers do not keep the process alive. */
const backgroundClock: MonotonicClock = {
  now: realClock.now,
  after: (milliseconds, run) => {
    const timer = setTimeout(run, milliseconds).unref();
    return () => clearTimeout(timer);
  },
};

/**
 * Returns a function that calls `compute`, unless work with this key is running or has just ended.
 * @param keepMilliseconds how long a result or an error is reused, given the duration of the work
 */
export function sharedResults<Result>(
  keepMilliseconds: (tookMilliseconds: number) => number,
  clock = backgroundClock,
) {
  const results = new Map<string, Promise<Result>>();
  return (key: string, compute: () => Promise<Result>): Promise<Result> => {
    const known = results.get(key);
    if (known !== undefined) return known;
    const began = clock.now();
    const result = compute().finally(() =>
      clock.after(keepMilliseconds(clock.now() - began), () => results.delete(key)),
    );
    results.set(key, result);
    return result;
  };
}
