/**
 * Decides whether a cluster may begin to write to a bucket that has the backups of another one. A rehearsal
 * and a real restore look the same, so the other cluster's snapshots tell them apart. Pure.
 */
import { timeOf } from '../../../base/clock.ts';
import type { Schedule } from '../../../kubernetes/controllers/cron-jobs/schedule.ts';
import { takeOverAdvice } from '../../../kubernetes/controllers/volumes/restore-marks.ts';
import type { Snapshot } from '../repository/catalog.ts';

/** A scheduled backup counts as missed if it has stored no snapshot after this time. */
const graceMilliseconds = 3 * 3_600_000;

export interface Occupation {
  /** Whether the other cluster has written while this one existed. Only an operator ends that. */
  readonly isProven: boolean;
  readonly sentence: string;
}

export interface Claimant {
  /** The IDs of this cluster, and of those from which it was recovered. */
  readonly ids: readonly string[];
  /** When it began to use the repository, in milliseconds since 1970. */
  readonly since: number;
}

/** Returns null if the cluster may write. */
export function findOccupation(
  snapshots: readonly Snapshot[],
  { ids, since }: Claimant,
  schedule: Schedule,
  now: number,
): Occupation | null {
  if (snapshots.length === 0 || snapshots.some(({ hostname }) => ids.includes(hostname))) return null;
  const last = snapshots.reduce((newest, { time = '' }) => Math.max(newest, Date.parse(time) || 0), 0);
  const fact = `Another cluster has written to the repository at ${timeOf(last)}, so this one only reads`;
  if (last > since)
    return { isProven: true, sentence: `${fact}. Give a rehearsal another repository. ${takeOverAdvice}` };
  const freeAt = (schedule.nextAfter(last) ?? last) + graceMilliseconds;
  if (now >= freeAt) return null;
  return {
    isProven: false,
    sentence: `${fact} until that cluster has missed a backup, at ${timeOf(freeAt)}. ${takeOverAdvice}`,
  };
}
