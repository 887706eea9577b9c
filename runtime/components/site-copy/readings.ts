/** Shares readings between all visitors, and forgets them when nobody looks. */
import type { MonotonicClock } from '../../base/clock.ts';

export interface Timing {
  /** An older value is read again. */
  readonly freshSeconds: number;
  /** If a reading takes longer, callers get the previous value. So a lost machine cannot stall the page. */
  readonly waitSeconds: number;
}

interface Entry {
  value: unknown;
  /** Infinite while a reading runs. */
  staleMilliseconds: number;
  ready: Promise<void>;
  cancelForgetting: () => void;
}

const keptMilliseconds = 40_000;
/** Above this number of readings, the least recently used one is forgotten. */
const maxEntries = 64;

export class Readings {
  readonly #clock: MonotonicClock;
  readonly #entries = new Map<string, Entry>();

  constructor(clock: MonotonicClock, signal: AbortSignal) {
    this.#clock = clock;
    signal.addEventListener('abort', () => {
      for (const key of this.#entries.keys()) this.#forget(key);
    });
  }

  /** Resolves with null if the reading has failed, or if the first one is late. */
  async get<Value>(
    key: string,
    { freshSeconds, waitSeconds }: Timing,
    read: (previous: Value | null) => Promise<Value | null>,
  ): Promise<Value | null> {
    const entry = this.#use(key);
    if (this.#clock.now() >= entry.staleMilliseconds) {
      const { promise, resolve } = Promise.withResolvers<void>();
      const cancel = this.#clock.after(waitSeconds * 1000, resolve);
      const end = (value: Value | null): void => {
        entry.value = value;
        entry.staleMilliseconds = this.#clock.now() + freshSeconds * 1000;
        cancel();
        resolve();
      };
      entry.ready = promise;
      entry.staleMilliseconds = Number.POSITIVE_INFINITY;
      read(entry.value as Value | null).then(end, () => end(null));
    }
    await entry.ready;
    return entry.value as Value | null;
  }

  #use(key: string): Entry {
    const entry = this.#entries.get(key) ?? {
      value: null,
      staleMilliseconds: Number.NEGATIVE_INFINITY,
      ready: Promise.resolve(),
      cancelForgetting: () => {},
    };
    this.#forget(key);
    entry.cancelForgetting = this.#clock.after(keptMilliseconds, () => this.#forget(key));
    this.#entries.set(key, entry);
    if (this.#entries.size > maxEntries) this.#forget(this.#entries.keys().next().value ?? '');
    return entry;
  }

  #forget(key: string): void {
    this.#entries.get(key)?.cancelForgetting();
    this.#entries.delete(key);
  }
}
