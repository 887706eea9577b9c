/**
 * Computes rates from the processor time of cgroups. Nothing samples in the background: the readings of
 * earlier requests are the history. All times are monotonic.
 */

export interface CpuRate {
  readonly nanocores: number;
  readonly windowMilliseconds: number;
}

interface Reading {
  readonly atMilliseconds: number;
  readonly nanoseconds: number;
}

/** A shorter window says little, because the kernel enforces limits in periods of 100 ms. */
export const minWindowMilliseconds = 900;
const wantedWindowMilliseconds = 12_000;
const maxWindowMilliseconds = 90_000;
/** Readings that follow each other more closely are not kept. */
const spacingMilliseconds = 4_000;

export class CpuRates {
  /** By group, the oldest first. */
  #history = new Map<string, readonly Reading[]>();

  /**
   * Returns the rates of the groups that have a suitable earlier reading, and forgets all groups not named.
   * @param counters the nanoseconds of each group
   */
  update(counters: ReadonlyMap<string, number>, atMilliseconds: number): ReadonlyMap<string, CpuRate> {
    const ageOf = (reading: Reading): number => atMilliseconds - reading.atMilliseconds;
    const history = new Map<string, readonly Reading[]>();
    const rates = new Map<string, CpuRate>();
    for (const [group, nanoseconds] of counters) {
      // A counter falls if its group was created again.
      const usable = (this.#history.get(group) ?? []).filter(
        (one) => ageOf(one) <= maxWindowMilliseconds && one.nanoseconds <= nanoseconds,
      );
      const start = usable.findLastIndex((one) => ageOf(one) >= wantedWindowMilliseconds);
      const kept = usable.slice(Math.max(0, start));
      const isDue = kept.every((one) => ageOf(one) >= spacingMilliseconds);
      history.set(group, isDue ? [...kept, { atMilliseconds, nanoseconds }] : kept);
      const [first] = kept;
      if (first === undefined || ageOf(first) < minWindowMilliseconds) continue;
      const nanocores = Math.round(((nanoseconds - first.nanoseconds) * 1000) / ageOf(first));
      rates.set(group, { nanocores, windowMilliseconds: Math.round(ageOf(first)) });
    }
    this.#history = history;
    return rates;
  }
}
