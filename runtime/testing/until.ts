/** Waits for a condition in tests. Tests must not wait for a fixed time. */
import { setTimeout as sleep } from 'node:timers/promises';
import { isTolerated } from './tolerated-errors.ts';

/**
 * The pause between two checks. The pause grows, because some conditions start a process for each check,
 * which would keep the machine busy.
 */
const [firstPauseMilliseconds, maxPauseMilliseconds] = [5, 100];

/**
 * Resolves with the first result of `condition` that is neither null, undefined nor false. If `condition`
 * throws a tolerated error, it is tried again. Rejects after `limitSeconds`, with a message that contains
 * `expected` and the last error.
 * @param tolerated see `isTolerated`. Name it if the condition changes something.
 */
export async function until<Result>(
  expected: string,
  condition: () => Result | Promise<Result>,
  limitSeconds = 60,
  tolerated?: RegExp,
): Promise<Exclude<Result, null | undefined | false>> {
  const start = performance.now();
  const deadline = start + limitSeconds * 1000;
  let last: unknown = null;
  let pauseMilliseconds = firstPauseMilliseconds;
  for (;;) {
    try {
      const result = await condition();
      if (result !== null && result !== undefined && result !== false)
        return result as Exclude<Result, null | undefined | false>;
      last = null;
    } catch (error) {
      if (!isTolerated(error, tolerated)) throw error;
      last = error;
    }
    if (performance.now() > deadline)
      throw new Error(
        `this did not happen within ${limitSeconds} s: ${expected}${last === null ? '' : `; last: ${String(last)}`}`,
      );
    // A long wait checks more rarely. That makes it at most a twentieth longer.
    await sleep(Math.max(pauseMilliseconds, Math.min(1_000, (performance.now() - start) / 20)));
    pauseMilliseconds = Math.min(2 * pauseMilliseconds, maxPauseMilliseconds);
  }
}
