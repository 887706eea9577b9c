/**
 * Checks whether a lease lived as long as promised. The lease's key must exist for the full time to live
 * after the last confirmed renewal. When the observation ends, the lease must not be overdue: if the full
 * time since `prolongedAt` has passed, the key must be gone. A key that was deleted late, but before the
 * observation ended, is not reported.
 */

export interface LeaseRecord {
  readonly id: number;
  readonly seconds: number;
  /** When the last confirmed grant or renewal was requested, in milliseconds. */
  readonly confirmedAt: number;
  /**
   * The latest moment at which the lease's countdown may have restarted. A new leader restarts the countdown.
   * A renewal restarts it too, and may have done so even if the client got no answer.
   */
  readonly prolongedAt: number;
  /** The time at which the lease's key was deleted. Null if the key still exists. */
  readonly goneAt: number | null;
}

export interface LeaseTolerance {
  /** Maximum relative error of a machine's clock. */
  readonly clockError: number;
  /** Maximum delay between the expiry of the lease and the commit of its deletion. */
  readonly slackMilliseconds: number;
}

/**
 * Describes the fault of a lease in a sentence, or returns null. `now` is the time at which the observation
 * ended.
 */
export function findLeaseFault(record: LeaseRecord, now: number, tolerance: LeaseTolerance): string | null {
  const { id, seconds, confirmedAt, prolongedAt, goneAt } = record;
  const earliest = confirmedAt + seconds * 1000 * (1 - tolerance.clockError);
  if (goneAt !== null && goneAt < earliest)
    return `lease ${id} of ${seconds} s ended ${goneAt - confirmedAt} ms after its last confirmed renewal`;
  const latest = prolongedAt + seconds * 1000 * (1 + tolerance.clockError) + tolerance.slackMilliseconds;
  if (goneAt === null && now > latest)
    return `lease ${id} of ${seconds} s still lives ${now - prolongedAt} ms after its last possible renewal`;
  return null;
}
