/** The clocks and timers of the running program, in virtual time. */
import { type Computer, current, firstDate, runningProgram, type ScheduledEvent } from '../world/world.ts';

/** A turn of the event loop takes time, so that a loop of turns cannot stop the clock. */
const turnMilliseconds = 0.01;

/** Converts a time of the world to the date on a computer's clock. */
export function dateOn({ world, clockErrorMilliseconds }: Computer, time = world.now): number {
  return Math.floor(firstDate + time + clockErrorMilliseconds);
}

export const dateNow = (): number => dateOn(current().computer);

export function monotonicNow(): number {
  const program = runningProgram();
  return program === null ? 0 : program.world.now - program.startedAt;
}

class Timer {
  readonly #run: () => void;
  readonly #milliseconds: number;
  #event: ScheduledEvent;

  constructor(run: () => void, milliseconds: number) {
    this.#run = run;
    this.#milliseconds = milliseconds;
    this.#event = current().after(milliseconds, run);
  }

  refresh(): this {
    if (this.#event.act === null) return this;
    this.#event.act = null;
    this.#event = this.#event.program.after(this.#milliseconds, this.#run);
    return this;
  }

  unref(): this {
    return this;
  }

  [Symbol.dispose](): void {
    this.#event.act = null;
  }
}

/** As in Node.js, a delay that is out of range becomes one millisecond. */
export function setTimeout(run: (...values: unknown[]) => void, delay: number, ...values: unknown[]): Timer {
  const fire = (): void => {
    current().firedTimers += 1;
    run(...values);
  };
  return new Timer(fire, delay >= 1 && delay < 2 ** 31 ? delay : 1);
}

export function setInterval(run: () => void, milliseconds: number): Timer {
  const timer = setTimeout(() => {
    timer.refresh();
    run();
  }, milliseconds);
  return timer;
}

export const setImmediate = (run: () => void): Timer => new Timer(run, turnMilliseconds);

function clear(timer: unknown): void {
  if (timer instanceof Timer) timer[Symbol.dispose]();
}

export { clear as clearImmediate, clear as clearInterval, clear as clearTimeout };

export function sleep<Value = void>(
  milliseconds: number,
  value?: Value,
  { signal }: { signal?: AbortSignal } = {},
): Promise<Value> {
  return new Promise((resolve, reject) => {
    const abort = (): void => reject(new DOMException('The operation was aborted', 'AbortError'));
    if (signal?.aborted) abort();
    signal?.addEventListener('abort', abort);
    current().after(Math.max(turnMilliseconds, milliseconds), () => {
      signal?.removeEventListener('abort', abort);
      resolve(value as Value);
    });
  });
}

export const nextTurn = (): Promise<void> => sleep(0);

export function timeoutSignal(milliseconds: number): AbortSignal {
  const controller = new AbortController();
  setTimeout(
    () => controller.abort(new DOMException('The operation timed out', 'TimeoutError')),
    milliseconds,
  );
  return controller.signal;
}
