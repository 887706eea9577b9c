/** Delays the removal of copies, because no object names the image of a pod that is just being replaced. */

export const graceMilliseconds = 300_000;

export class Grace {
  #since = new Map<string, number>();

  /** Returns the keys that every call has named for the whole period. */
  expired(unneeded: readonly string[], now: number): readonly string[] {
    this.#since = new Map(unneeded.map((key) => [key, this.#since.get(key) ?? now]));
    return unneeded.filter((key) => now - this.#since.get(key)! >= graceMilliseconds);
  }
}
