/** Decides which of a site's measured values level off. This file is pure. */

export interface Sample {
  readonly minute: number;
  /** A missing value counts as 0. */
  readonly values: Readonly<Record<string, number>>;
}

export interface Limit {
  /** The rise between the two compared periods that still counts as noise. */
  readonly allowance: number;
  /** A further allowance, as a share of the early value. Default: 0. */
  readonly share?: number;
  /** The product limits the value to this, so only a rise above it counts. Default: 0. */
  readonly ceiling?: number;
  /** Each period needs this many samples. Default: 8. */
  readonly minSamples?: number;
  /** Samples before this minute are ignored, because the value may rise until then. Default: 0. */
  readonly fromMinute?: number;
}

export type Trend =
  | { readonly kind: 'tooShort' }
  /** `early` and `late` are the medians of the two periods. */
  | { readonly kind: 'level' | 'growing'; readonly early: number; readonly late: number };

/**
 * Ignores the first third of the time, in which caches fill, and compares the two halves of the rest. A value
 * grows if both its lower and its upper quartile rise by more than the allowance. So neither a few outliers
 * nor the phase of a garbage collection decides.
 */
export function trendOf(samples: readonly Sample[], name: string, limit: Limit): Trend {
  const end = samples.at(-1)?.minute ?? 0;
  const start = Math.max(end / 3, limit.fromMinute ?? 0);
  const middle = (start + end) / 2;
  const sortedIn = (isInside: (minute: number) => boolean) =>
    samples
      .filter(({ minute }) => minute >= start && isInside(minute))
      .map(({ values }) => values[name] ?? 0)
      .sort((one, other) => one - other);
  const [early, late] = [sortedIn((minute) => minute < middle), sortedIn((minute) => minute >= middle)];
  if (Math.min(early.length, late.length) < (limit.minSamples ?? 8)) return { kind: 'tooShort' };
  const rises = (rank: number) =>
    quantile(late, rank) >
    Math.max(quantile(early, rank) * (1 + (limit.share ?? 0)), limit.ceiling ?? 0) + limit.allowance;
  const kind = rises(0.25) && rises(0.75) ? 'growing' : 'level';
  return { kind, early: quantile(early, 0.5), late: quantile(late, 0.5) };
}

export function namesIn(samples: readonly Sample[]): string[] {
  return [...new Set(samples.flatMap(({ values }) => Object.keys(values)))].sort();
}

function quantile(sorted: readonly number[], rank: number): number {
  return sorted[Math.round((sorted.length - 1) * rank)]!;
}
