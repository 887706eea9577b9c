/** The leader's duty to migrate the cluster's own records. */
import { protocolOfReport } from '../base/previous-version.ts';
import { protocol } from '../base/protocol.ts';
import type { MemberContext } from '../cluster/member-context.ts';
import type { Report } from '../cluster/members/reports.ts';
import { clusterProgress, type Progress } from '../cluster/migration-records.ts';
import { readRecord } from '../cluster/own-records.ts';
import type { Store } from '../datastore/store.ts';
import { runMigrations } from './run-migrations.ts';

type Reports = readonly (Pick<Report, 'protocol' | 'knowsKubeconfigs' | 'isOnTrial'> | null)[];

/** @param readReports returns the report of each member; null for one that is offline */
export async function migrateCluster(
  member: MemberContext,
  objects: Store,
  readReports: () => Reports,
): Promise<void> {
  const progress = readRecord(member.replica.machine.view, clusterProgress);
  if (progress.migrated >= protocol || !mayMigrate(progress, readReports())) return;
  await runMigrations({
    store: member.store,
    record: clusterProgress,
    load: async () => (await import('./list.ts')).clusterMigrations,
    context: { member, objects },
    log: member.log,
  });
}

/** A member that is offline or on trial may still return with an earlier version. */
export function mayMigrate({ founded = 0 }: Progress, reports: Reports): boolean {
  if (founded >= protocol) return true;
  const hasPassed = (report: Reports[number]): boolean =>
    report !== null && !report.isOnTrial && protocolOfReport(report) >= protocol;
  return reports.length > 0 && reports.every(hasPassed);
}
