/** A deadline that can be moved while callers wait for it. */
import type { Clock } from '../../controllers/machinery/clock.ts';

export class Deadline {
  readonly #clock: Clock;
  #atMs: number;
  #callOff: () => void = () => {};
  #passing = Promise.withResolvers<void>();

  /** @param atMs the deadline, as a time of `clock.now()` */
  constructor(clock: Clock, atMs: number) {
    this.#clock = clock;
    this.#atMs = atMs;
    this.moveTo(atMs);
  }

  get atMs(): number {
    return this.#atMs;
  }

  /** The time until the deadline; 0 after it. */
  get leftMs(): number {
    return Math.max(0, this.#atMs - this.#clock.now());
  }

  /**
   * Resolves at the deadline. After the deadline, this getter returns a new promise, which resolves only if
   * `moveTo` sets another deadline.
   */
  get passed(): Promise<void> {
    return this.#passing.promise;
  }

  moveTo(atMs: number): void {
    this.#callOff();
    this.#atMs = atMs;
    this.#callOff = this.#clock.after(this.leftMs, () => {
      const { resolve } = this.#passing;
      this.#passing = Promise.withResolvers();
      resolve();
    });
  }

  /** Stops the timer. Call this when no caller waits for the deadline any more. */
  cancel(): void {
    this.#callOff();
  }
}
