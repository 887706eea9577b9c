/**
 * Repeats background work until a signal aborts. Most failures pass by themselves, for example during an
 * election. So they are logged at debug level, and only a failure that lasts becomes a warning.
 */
import { type MonotonicClock, pause } from './clock.ts';
import type { Log } from './logging/log.ts';
import { messageOf } from './message-of.ts';

export interface RepeatOptions<Result> {
  readonly clock: MonotonicClock;
  readonly signal: AbortSignal;
  /** The pause between two rounds. A function gets the last round's result, or undefined if there is none. */
  readonly everyMilliseconds: number | ((result: Result | undefined) => number);
  /** Replaces the pause, for example by one that an event ends early. It must end when the signal aborts. */
  readonly pause?: (milliseconds: number) => Promise<void>;
  /** Begin with a pause. By default, the first round begins within the call. */
  readonly waitsFirst?: boolean;
  /** Without it, an error counts as a bug: it ends the loop, and `repeat` rejects. */
  readonly failure?: FailureReport;
}

export interface FailureReport {
  readonly log: Pick<Log, 'debug' | 'warn'>;
  readonly message: string;
  /** Whether to warn at once. @param previous the message of the previous round's error, or null */
  readonly isUrgent?: (error: unknown, previous: string | null) => boolean;
}

/** Rounds that fail for this time cause one warning. It is longer than the restart of another machine. */
const lastingMilliseconds = 300_000;

/** Resolves when the signal has aborted and the last round has ended. */
export async function repeat<Result>(
  options: RepeatOptions<Result>,
  round: () => Result | Promise<Result>,
): Promise<void> {
  const { clock, signal, everyMilliseconds: every, failure } = options;
  const rest = options.pause ?? ((milliseconds: number) => pause(clock, milliseconds, signal));
  const wait = (result?: Result) => rest(typeof every === 'number' ? every : every(result));
  let report: ((error: unknown) => void) | null = null;
  if (options.waitsFirst) await wait();
  while (!signal.aborted) {
    let result: Result | undefined;
    try {
      result = await round();
      report = null;
    } catch (error) {
      if (failure === undefined) throw error;
      report ??= beginFailures(clock, failure);
      if (!signal.aborted) report(error);
    }
    await wait(result);
  }
}

/** Returns a function that logs the failures of consecutive rounds. */
function beginFailures(clock: MonotonicClock, { log, message, isUrgent }: FailureReport) {
  let warnAt = clock.now() + lastingMilliseconds;
  let previous: string | null = null;
  return (error: unknown): void => {
    const warns = isUrgent?.(error, previous) || clock.now() >= warnAt;
    if (warns) warnAt = Number.POSITIVE_INFINITY;
    previous = messageOf(error);
    log[warns ? 'warn' : 'debug']({ error: previous }, message);
  };
}

/** A value for `isUrgent`. */
export function isFirstFailure(_error: unknown, previous: string | null): boolean {
  return previous === null;
}
