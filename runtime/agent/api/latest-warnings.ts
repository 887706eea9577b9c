/**
 * Reads the warnings of the API for `trivet status`, which must answer even if the API does not. If the API
 * is late or fails, the status shows the warnings that were read last. Otherwise a slow machine would seem to
 * have no problems.
 */
import { within } from '../../base/within.ts';

export class LatestWarnings<Warning> {
  readonly #read: () => Promise<readonly Warning[]>;
  readonly #limitMilliseconds: number;
  #latest: readonly Warning[] = [];
  /** Callers share the running read, so that reads do not pile up on a slow machine. */
  #reading: Promise<void> | null = null;

  constructor(read: () => Promise<readonly Warning[]>, limitMilliseconds: number) {
    this.#read = read;
    this.#limitMilliseconds = limitMilliseconds;
  }

  /** Never rejects. */
  async get(): Promise<readonly Warning[]> {
    this.#reading ??= this.#refresh();
    await within(this.#limitMilliseconds, this.#reading);
    return this.#latest;
  }

  async #refresh(): Promise<void> {
    this.#latest = await this.#read().catch(() => this.#latest);
    this.#reading = null;
  }
}
