/** Decides when a backup is due, and when `trivet status` warns. Times are milliseconds since 1970. Pure. */
import * as z from 'zod';
import { timeOf } from '../../../base/clock.ts';
import { backupAccessSchema } from '../../../cluster/backup/reported-backup.ts';
import type { Schedule } from '../../../kubernetes/controllers/cron-jobs/schedule.ts';
import type { Verification } from './plan-verification.ts';
import { verificationSchema } from './plan-verification.ts';

export const recordSchema = z.object({
  clusterId: z.string(),
  address: z.string(),
  /** When the cluster began to use this address. */
  since: z.number(),
  triedAt: z.number().nullable(),
  completeAt: z.number().nullable(),
  /** The last complete backup, or else an incomplete one, for the fleet's report. */
  access: backupAccessSchema.optional(),
  /** The runs since the last scheduled time that have failed or were cut off. */
  failures: z.int(),
  /** Why the last run has failed, in full sentences; otherwise ''. */
  problem: z.string(),
  /** Why the last attempt of `BucketCheck` has failed; otherwise ''. */
  bucketProblem: z.string().optional(),
  /** Set while the index may list packs that were deleted from a full bucket. */
  hasStaleIndex: z.boolean().optional(),
  /** Whether this cluster may write to the repository (`plan-ownership.ts`). Missing while unknown. */
  isOwner: z.boolean().optional(),
  verification: verificationSchema.optional(),
});
export type RunRecord = z.infer<typeof recordSchema>;

const minute = 60_000;
/** The pauses before repetitions. They are few, because each run freezes pods. */
const retryMinutes = [1, 10, 60, 240];
/** Clocks may differ by this much, and a backup may take this long, without a consequence. */
const toleranceMilliseconds = 15 * minute;

/** A new repository gets a backup at once. A restored cluster waits for the next scheduled time. */
export function currentRecord(
  stored: RunRecord | null,
  clusterId: string,
  address: string,
  now: number,
): RunRecord {
  if (stored?.address === address && stored.clusterId === clusterId) return stored;
  const triedAt = stored?.address === address ? now : null;
  const fresh = { clusterId, address, since: now, triedAt, completeAt: null, failures: 0, problem: '' };
  return stored?.address === address && stored.hasStaleIndex ? { ...fresh, hasStaleIndex: true } : fresh;
}

export function verificationOf(record: RunRecord | null): Verification {
  return record?.verification ?? verificationSchema.parse({});
}

export function whyDue(
  { triedAt, failures }: RunRecord,
  schedule: Schedule,
  now: number,
): 'schedule' | 'retry' | null {
  // A run in the future had a wrong clock, and must not hold back the next one.
  if (triedAt === null || triedAt > now + toleranceMilliseconds) return 'schedule';
  if ((schedule.nextAfter(triedAt) ?? Number.POSITIVE_INFINITY) <= now) return 'schedule';
  return now - triedAt >= (retryMinutes[failures - 1] ?? Number.POSITIVE_INFINITY) * minute ? 'retry' : null;
}

/** A backup is too old when two scheduled times have passed since. */
export function warningsOf(
  { completeAt, since, problem, bucketProblem }: RunRecord,
  schedule: Schedule,
  now: number,
): readonly string[] {
  // An unusable bucket also explains a failed backup.
  const warnings = [bucketProblem || problem].filter((text) => text !== '');
  if (schedule.nextAfter(now) === null)
    return [...warnings, 'The schedule of the addon backup names no date that exists: correct it.'];
  const limit = schedule.nextAfter(schedule.nextAfter(completeAt ?? since) ?? now) ?? now;
  if (now <= limit + toleranceMilliseconds) return warnings;
  return [
    ...warnings,
    `No complete backup was made since ${timeOf(completeAt ?? since)}: try "trivet backups run".`,
  ];
}
