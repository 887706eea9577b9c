/** Limits how many operations run at the same time. The others wait in the order of their arrival. */
export class Semaphore {
  readonly #waiting: (() => void)[] = [];
  readonly #urgent: (() => void)[] = [];
  #free: number;

  constructor(count: number) {
    this.#free = count;
  }

  take<T>(run: () => Promise<T>): Promise<T> {
    return this.#take(this.#waiting, run);
  }

  /** Overtakes all operations that wait in `take`. */
  takeFirst<T>(run: () => Promise<T>): Promise<T> {
    return this.#take(this.#urgent, run);
  }

  async #take<T>(queue: (() => void)[], run: () => Promise<T>): Promise<T> {
    if (this.#free > 0) this.#free -= 1;
    else await new Promise<void>((resolve) => queue.push(resolve));
    try {
      return await run();
    } finally {
      const next = this.#urgent.shift() ?? this.#waiting.shift();
      if (next === undefined) this.#free += 1;
      else next();
    }
  }
}
