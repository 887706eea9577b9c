/**
 * The loop of all background work. A round runs when an input has changed or its deadline has come. All loops
 * share one policy for failures: how soon a round is tried again, and when that is worth a warning.
 */
import { backoff } from './backoff.ts';
import { type MonotonicClock, pause } from './clock.ts';
import type { Log } from './logging/log.ts';
import { messageOf } from './message-of.ts';

/** Something whose changes wake a loop: an informer, the members, the settings, or a `Trigger`. */
export interface Input {
  readonly listen: (listener: () => void, signal: AbortSignal) => void;
  /** The first round waits for it. */
  readonly synced?: Promise<void>;
}

export type Loop = {
  readonly clock: MonotonicClock;
  readonly signal: AbortSignal;
  readonly watches?: readonly Input[];
  /**
   * The pause after a round that names none, for what no input announces. It can end up to a second early, so
   * that all polls wake the thread together. It also limits a retry's pause.
   */
  readonly everyMilliseconds?: number | (() => number);
  /** Changes do not shorten a pause below this. Default: a moment, in which related changes arrive. */
  readonly minPauseMilliseconds?: number;
  /** Begin with a pause. By default, the first round begins within the call. */
  readonly waitsFirst?: boolean;
} & (FailureReport | { readonly failure?: never });

interface FailureReport {
  readonly log: Pick<Log, 'debug' | 'warn'>;
  /** The message about failed rounds. Without it, an error is a bug: it ends the loop, which rejects. */
  readonly failure: string;
}

/** A round may return the milliseconds until the next one is due. */
// biome-ignore lint/suspicious/noConfusingVoidType: most rounds have no return statement
type Round = () => number | void | Promise<number | void>;

const gatherMilliseconds = 10;
/** A slower round gets its whole pause, so that polls do not add to an overload. */
const quickMilliseconds = 100;
const retryPauses = { first: 1_000, max: 300_000 };
/** Usual failures cause a warning after this time. It is longer than the restart of another machine. */
const lastingMilliseconds = 300_000;
/** The reasons of the API and the codes of the datastore for failures that pass, as during an election. */
const usualFailures =
  /^(Conflict|AlreadyExists|NotFound|ServiceUnavailable|Timeout|notLeader|notReady|unavailable|unreachable)$/;

/** Resolves when the signal has aborted and the last round has ended. */
export async function repeat(loop: Loop, round: Round): Promise<void> {
  const { clock, signal, watches = [], everyMilliseconds: every = Infinity, minPauseMilliseconds = 0 } = loop;
  const usual = () => (typeof every === 'number' ? every : every());
  let woken = new AbortController();
  const wake = () => woken.abort();
  const wait = async (milliseconds: number, isPoll = false): Promise<void> => {
    const began = clock.now();
    if (watches.length === 0) return await pause(clock, milliseconds, signal, { isPoll });
    await pause(clock, milliseconds, woken.signal, { isPoll });
    const left = Math.min(minPauseMilliseconds, milliseconds) - (clock.now() - began);
    if (woken.signal.aborted) await pause(clock, Math.max(gatherMilliseconds, left), signal);
  };
  if (watches.length > 0) {
    signal.addEventListener('abort', wake, { once: true });
    for (const input of watches) input.listen(wake, signal);
    await Promise.all(watches.map(({ synced }) => synced));
  }
  if (loop.waitsFirst) await wait(usual());
  for (let retryAfter: ReturnType<typeof beginFailures> | null = null; !signal.aborted;) {
    if (woken.signal.aborted) woken = new AbortController();
    let milliseconds: number;
    let isPoll = false;
    try {
      const began = clock.now();
      const named = await round();
      milliseconds = named ?? usual();
      isPoll = typeof named !== 'number' && clock.now() - began < quickMilliseconds;
      retryAfter = null;
    } catch (error) {
      if (loop.failure === undefined) throw error;
      if (signal.aborted) return;
      retryAfter ??= beginFailures(clock, loop);
      milliseconds = Math.min(retryAfter(error), usual());
    }
    await wait(milliseconds, isPoll);
  }
}

/** Repeats an attempt until it returns true, or the signal aborts. Resolves with whether it has succeeded. */
export async function retry(loop: Loop, attempt: () => boolean | Promise<boolean>): Promise<boolean> {
  const done = new AbortController();
  const signal = AbortSignal.any([loop.signal, done.signal]);
  await repeat({ ...loop, signal }, async () => ((await attempt()) ? done.abort() : undefined));
  return done.signal.aborted;
}

/** Returns a function that logs each of consecutive failures, and returns the pause. It warns only once. */
function beginFailures(clock: MonotonicClock, { log, failure }: FailureReport) {
  const began = clock.now();
  let [count, hasWarned] = [0, false];
  return (error: unknown): number => {
    const { reason, code } = Object(error);
    const isUnusual = count > 0 && !usualFailures.test(String(reason ?? code));
    const warns = !hasWarned && (isUnusual || clock.now() - began >= lastingMilliseconds);
    hasWarned ||= warns;
    log[warns ? 'warn' : 'debug']({ error: messageOf(error) }, failure);
    return backoff(count++, retryPauses);
  };
}

/** An input that code fires. */
export class Trigger implements Input {
  readonly #listeners = new Set<() => void>();

  readonly listen = (listener: () => void, signal: AbortSignal): void => {
    if (signal.aborted) return;
    this.#listeners.add(listener);
    signal.addEventListener('abort', () => this.#listeners.delete(listener), { once: true });
  };

  readonly fire = (): void => {
    for (const listener of this.#listeners) listener();
  };
}
