/** A deadline that can be moved while callers wait for it. */
import type { Clock } from '../../../base/clock.ts';

export class Deadline {
  readonly #clock: Clock;
  #atMilliseconds: number;
  #callOff: () => void = () => {};
  #passing = Promise.withResolvers<void>();

  /** @param atMilliseconds the deadline, as a time of `clock.now()` */
  constructor(clock: Clock, atMilliseconds: number) {
    this.#clock = clock;
    this.#atMilliseconds = atMilliseconds;
    this.moveTo(atMilliseconds);
  }

  get atMilliseconds(): number {
    return this.#atMilliseconds;
  }

  /** The time until the deadline; 0 after it. */
  get leftMilliseconds(): number {
    return Math.max(0, this.#atMilliseconds - this.#clock.now());
  }

  /**
   * Resolves at the deadline. After the deadline, this getter returns a new promise, which resolves only if
   * `moveTo` sets another deadline.
   */
  get passed(): Promise<void> {
    return this.#passing.promise;
  }

  moveTo(atMilliseconds: number): void {
    this.#callOff();
    this.#atMilliseconds = atMilliseconds;
    this.#callOff = this.#clock.after(this.leftMilliseconds, () => {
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
