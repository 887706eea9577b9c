/**
 * Decides how the leader keeps the datastore within its space limit: how much history is compacted, and when
 * writes are refused. Pure.
 *
 * History is kept for a while, so that watches and lists can continue. If space is short, history is removed
 * first, because a client that needs missing history only has to list again. Writes are refused only if
 * removing history was not enough, or if the data is far larger than the limit.
 */

export interface SpaceObservation {
  /** Time of a monotonic clock. */
  readonly nowMilliseconds: number;
  readonly revision: number;
  readonly compactedRevision: number;
  /** Compacted history has been removed up to this revision. The removal happens in small steps. */
  readonly sweptRevision: number;
  readonly inUseBytes: number;
  /** Whether the disk is nearly full. Other files can be the cause too. */
  readonly isDiskLow: boolean;
  readonly isAlarmed: boolean;
  /** Earlier samples of the store's revision, with their times, oldest first. */
  readonly marks: readonly RevisionMark[];
  /** When history was last compacted. */
  readonly compactedMilliseconds: number;
}

export interface RevisionMark {
  readonly atMilliseconds: number;
  readonly revision: number;
}

export interface SpaceLimits {
  readonly spaceLimitBytes: number;
  readonly keepRevisions: number;
  readonly historySeconds: number;
}

export type SpaceAction =
  | { readonly kind: 'compact'; readonly revision: number }
  | { readonly kind: 'raiseAlarm' }
  | { readonly kind: 'disarm' };

/**
 * When the data exceeds this fraction of the space limit, only the history of the last `tightMilliseconds` is
 * kept.
 */
const tightShare = 0.8;
const tightMilliseconds = 10_000;
/**
 * Slightly above the limit, writes are refused only if removing history was not enough. Above this multiple
 * of the limit, writes are refused at once.
 */
const farOverShare = 1.5;
/** The alarm ends when less than this fraction of the limit is in use, and the disk is not nearly full. */
const enoughShare = 0.9;

/** Returns the most urgent action, or null if there is nothing to do. */
export function planSpace(observation: SpaceObservation, limits: SpaceLimits): SpaceAction | null {
  const { compactedRevision, sweptRevision, inUseBytes, isDiskLow, isAlarmed } = observation;
  const isOver = inUseBytes > limits.spaceLimitBytes || isDiskLow;
  const isFarOver = inUseBytes > limits.spaceLimitBytes * farOverShare;
  if (isFarOver && !isAlarmed) return { kind: 'raiseAlarm' };
  const oldest = oldestToKeep(observation, limits, isOver || isAlarmed);
  if (oldest > compactedRevision) return { kind: 'compact', revision: oldest };
  const isSwept = sweptRevision >= compactedRevision;
  if (isOver && !isAlarmed && isSwept) return { kind: 'raiseAlarm' };
  const hasEnough = inUseBytes < limits.spaceLimitBytes * enoughShare && !isDiskLow;
  return isAlarmed && hasEnough ? { kind: 'disarm' } : null;
}

function oldestToKeep(observation: SpaceObservation, limits: SpaceLimits, isShort: boolean): number {
  const { revision, inUseBytes, marks, nowMilliseconds, compactedRevision } = observation;
  if (isShort) return revision;
  const revisionOfAge = (milliseconds: number): number =>
    marks.findLast(({ atMilliseconds }) => nowMilliseconds - atMilliseconds >= milliseconds)?.revision ?? 0;
  if (inUseBytes > limits.spaceLimitBytes * tightShare) return revisionOfAge(tightMilliseconds);
  const historyMilliseconds = limits.historySeconds * 1000;
  // Do not compact all the time, because each compaction is itself a log entry.
  const isDue = nowMilliseconds - observation.compactedMilliseconds >= historyMilliseconds;
  const byAge = isDue ? revisionOfAge(historyMilliseconds) : 0;
  const byNumber = revision - limits.keepRevisions;
  const isWorthwhile = byNumber - compactedRevision >= Math.max(1, limits.keepRevisions / 10);
  return Math.max(byAge, isWorthwhile ? byNumber : 0);
}
