/**
 * A feature is a change that members of earlier versions do not understand. The leader switches a feature on
 * when every member has reported that it knows the feature. To do so, it writes the feature's name into the
 * datastore. From then on, a member that does not know the feature can only be a spare, without data.
 */

import * as z from 'zod';
import { monotonicNow } from '../../base/host/time.ts';
import { protocolOfReport } from '../../base/previous-version.ts';
import { oldestProtocol } from '../../base/protocol.ts';
import { defineRecord } from '../../base/records/record.ts';
import type { StateView } from '../../datastore/state-machine/reading.ts';
import type { NodeId } from '../../raft/types.ts';
import type { MemberContext } from '../member-context.ts';
import { keyOf, putRecord, readRecord } from '../own-records.ts';
import type { Report, ReportBook } from './reports.ts';
import { readRoster } from './roster.ts';

/**
 * The name of a feature: the Kubernetes controllers elect their leader with a datastore lease. Renewals of
 * such a lease are not written to disk.
 */
export const leaderLeases = 'leader-leases';

/** The features that this version knows, the oldest first. */
export const knownFeatures: readonly string[] = [leaderLeases];

/** The leader switches the features on again that all members report. */
export const featuresRecord = defineRecord({
  title: 'the list of features',
  place: { datastore: 'features' },
  version: 1,
  schema: z.array(z.string().max(63)).max(100).readonly(),
  empty: [],
  whenDamaged: 'useEmpty',
});
const featuresKey = keyOf(featuresRecord);

/** The features that are switched on, including those of later versions. */
export function readFeatures(view: StateView): readonly string[] {
  return readRecord(view, featuresRecord);
}

/** The part of a member's report that concerns features. */
export interface FeatureReport {
  readonly features: readonly string[];
  /** Whether the member's version is on trial: the machine may still return to the previous version. */
  readonly isOnTrial: boolean;
}

/**
 * Returns the features that can be switched on now, because all members know them, and no member is on trial.
 * @param reports null for a member that has not reported
 */
export function planFeatures(
  enabled: readonly string[],
  reports: readonly (FeatureReport | null)[],
): readonly string[] {
  if (reports.length === 0 || reports.some((report) => report === null || report.isOnTrial)) return [];
  return knownFeatures.filter(
    (feature) => !enabled.includes(feature) && reports.every((report) => report?.features.includes(feature)),
  );
}

/**
 * Whether a member must not hold data, because its protocol is too old, or because it lacks a feature that is
 * switched on. False if it has not reported yet.
 */
export function isOutdated(
  enabled: readonly string[],
  report: Pick<Report, 'features' | 'protocol' | 'knowsKubeconfigs'> | null,
  required = oldestProtocol,
): boolean {
  if (report === null) return false;
  return protocolOfReport(report) < required || enabled.some((name) => !report.features.includes(name));
}

/** Runs on the leader, in every round of its duties. Throws `StoreError`. */
export async function switchFeaturesOn(
  context: MemberContext,
  book: ReportBook,
  own: FeatureReport,
): Promise<void> {
  const { replica, identity } = context;
  const { view } = replica.machine;
  const enabled = readFeatures(view);
  if (knownFeatures.every((feature) => enabled.includes(feature))) return;
  const now = monotonicNow();
  const reportOf = (id: NodeId): FeatureReport | null => {
    if (id === identity.id) return own;
    return book.isFresh(id, now) ? (book.get(id)?.report ?? null) : null;
  };
  const added = planFeatures(
    enabled,
    readRoster(view).map(({ id }) => reportOf(id)),
  );
  if (added.length > 0) await addFeatures(context, added);
}

/** Throws `StoreError`. */
export async function addFeatures(
  { replica, store, log }: MemberContext,
  added: readonly string[],
): Promise<void> {
  const { view } = replica.machine;
  const revision = view.get(featuresKey)?.modifyRevision ?? 0;
  await store.transact({
    compare: [{ target: 'modifyRevision', key: featuresKey, is: revision }],
    success: [putRecord(featuresRecord, [...readFeatures(view), ...added])],
  });
  log.info({ features: added }, 'every member knows these features: they are switched on');
}
