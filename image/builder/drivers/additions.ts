/** Leaves optional parts out of an image that would not fit its partition, because partitions never grow. */

export interface Addition<Name> {
  readonly name: Name;
  /** At least as many bytes as the image loses without it. */
  readonly maxBytes: number;
}

/** Remembers what it has left out, so that a further attempt begins with the smaller image. */
export class Additions<Name extends string> {
  readonly #kept: Addition<Name>[];
  readonly #report: (leftOut: readonly Name[]) => void;

  /** @param all the first is left out first. */
  constructor(all: readonly Addition<Name>[], report: (leftOut: readonly Name[]) => void) {
    this.#kept = all.filter(({ maxBytes }) => maxBytes > 0);
    this.#report = report;
  }

  /** Calls `make` with fewer additions until its result fits, or none remain. Skips hopeless attempts. */
  async fit<Made>(
    make: (kept: readonly Name[]) => Promise<Made>,
    fits: (made: Made, savedBytes: number) => boolean,
  ): Promise<Made> {
    const leftOut: Name[] = [];
    for (;;) {
      const made = await make(this.#kept.map(({ name }) => name));
      let savedBytes = 0;
      while (this.#kept.length > 0 && !fits(made, savedBytes)) {
        const { name, maxBytes } = this.#kept.shift()!;
        leftOut.push(name);
        savedBytes += maxBytes;
      }
      if (savedBytes > 0) continue;
      if (leftOut.length > 0) this.#report(leftOut);
      return made;
    }
  }
}
