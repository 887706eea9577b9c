/** Waits until a condition is true. Tests use this instead of waiting for a fixed time. */

import { messageOf } from '../../../../runtime/base/message-of.ts';
import { OwnTime } from '../machine/own-time.ts';

export interface WaitOptions {
  /** The condition, as the end of the sentence "waited 30 s in vain until …". */
  readonly what: string;
  /**
   * The time limit. Time in which the host was too busy to run the machines does not count
   * (`machine/own-time.ts`).
   */
  readonly limitSeconds: number;
  /** The time between two checks. Default 500. */
  readonly pauseMilliseconds?: number;
  /** Whether `look` is tried again after this error. Default: after every error. */
  readonly tolerates?: (error: unknown) => boolean;
  /** Returns text for the error message after a timeout, such as the last lines of the consoles. */
  readonly report?: () => string;
}

/** The condition did not become true in time. */
export class WaitError extends Error {
  override readonly name = 'WaitError';
  readonly code = 'timeout';
}

/**
 * Calls `look` until it returns something other than null. A tolerated error counts as null. Rejects
 * with `WaitError` after the time limit. If the last call failed, the message contains its error.
 */
export async function waitUntil<Result>(
  options: WaitOptions,
  look: () => Promise<Result | null>,
): Promise<Result> {
  const time = new OwnTime();
  let lastError = '';
  for (;;) {
    try {
      const result = await look();
      if (result !== null) return result;
      lastError = '';
    } catch (error) {
      if (options.tolerates?.(error) === false) throw error;
      lastError = ` (last: ${messageOf(error)})`;
    }
    if (time.seconds() >= options.limitSeconds) {
      const report = options.report ? `\n${options.report()}` : '';
      throw new WaitError(
        `waited ${options.limitSeconds} s in vain until ${options.what}${lastError}${report}`,
      );
    }
    await new Promise((resolve) => setTimeout(resolve, options.pauseMilliseconds ?? 500));
  }
}
