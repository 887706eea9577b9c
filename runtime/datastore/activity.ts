/** The work of a replica since its start, for metrics. It is plain data, because it crosses threads. */

export interface Durations {
  /** The number of values in each bucket of `durationBounds`, and then above the last one. */
  readonly counts: number[];
  sumSeconds: number;
}

export interface StoreActivity {
  readonly logWrites: Durations;
  readonly stateCommits: Durations;
  readonly leaderChanges: number;
  readonly pendingWrites: number;
  readonly failedWrites: number;
  readonly quotaBytes: number;
}

/** In seconds, from 1 ms to 8 s. */
export const durationBounds = Array.from({ length: 14 }, (_, index) => 2 ** index / 1000);

export function noDurations(): Durations {
  return { counts: [0, ...durationBounds.map(() => 0)], sumSeconds: 0 };
}

export function addDuration(durations: Durations, milliseconds: number): void {
  const index = Math.min(Math.ceil(Math.log2(Math.max(1, milliseconds))), durationBounds.length);
  durations.counts[index]! += 1;
  durations.sumSeconds += milliseconds / 1000;
}
