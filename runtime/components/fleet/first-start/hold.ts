/** The record of a blank site that waits for the restore of its backup, and the decision to wait. Pure. */

import * as z from 'zod';
import { defineRecord } from '../../../base/records/record.ts';
import { holdName } from '../../../cluster/backup/held-cluster.ts';
import { isStored, type ReportedBackup, reportedBackupSchema } from '../format/report.ts';
import type { SiteKey } from '../format/site-key.ts';

const orderSchema = z.object({
  /** The name of the machine that restores. The others follow it into the new cluster. */
  machine: z.string(),
  password: z.string(),
  /** The backup's ID. */
  id: z.string(),
  /** A carried order may be weeks old, so it holds only while its backup is the last complete one. */
  isCarried: z.boolean(),
});
export type RestoreOrder = z.infer<typeof orderSchema>;

const holdSchema = z.object({
  backup: reportedBackupSchema.nullable(),
  order: orderSchema.nullable(),
  /** Why the last attempt has failed, in full sentences; otherwise ''. */
  problem: z.string(),
});
export type Hold = z.infer<typeof holdSchema>;

export const holdRecord = defineRecord({
  title: 'the restore for which a blank site waits',
  place: { secret: `${holdName}/hold` },
  version: 1,
  schema: holdSchema,
  empty: { backup: null, order: null, problem: '' } as Hold,
  whenDamaged: 'useEmpty',
});

export interface BlankSite {
  readonly key: Pick<SiteKey, 'awaits' | 'hasBackups'>;
  readonly machine: string;
  /** Whether the machine's own configuration enables backups. */
  readonly hasBackups: boolean;
  /** Null until the bucket has accepted a report, which has the last backup of the earlier reports. */
  readonly bucket: { readonly backup: ReportedBackup | null; readonly hasRepository: boolean } | null;
  readonly waitedSeconds: number;
}

/** A site for which nobody has set backups up starts after this time without its bucket. */
const offlineSeconds = 180;

export function planFirstStart(site: BlankSite): 'wait' | 'start' | Hold {
  const { awaits, hasBackups } = site.key;
  if (site.bucket === null)
    return awaits || hasBackups || site.hasBackups || site.waitedSeconds < offlineSeconds ? 'wait' : 'start';
  const { hasRepository } = site.bucket;
  const backup = isStored(site.bucket.backup) ? site.bucket.backup : null;
  if (backup === null && !awaits && !hasRepository) return 'start';
  const id = awaits?.backup?.access?.id;
  // A bundle that is used again must not bring back the data of the day on which it was made.
  const isCurrent = id !== undefined && id === backup?.access?.id && !hasRepository;
  const order =
    isCurrent && awaits?.password
      ? { machine: site.machine, password: awaits.password, id, isCarried: true }
      : null;
  return { backup, order, problem: '' };
}
