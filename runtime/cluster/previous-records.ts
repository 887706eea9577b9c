/** Reads and writes the own keys of `base/previous-version.ts`. */

import {
  editionName,
  lastEdition,
  parseEdition,
  previousVersionMark,
  protocolOfReport,
} from '../base/previous-version.ts';
import { oldestProtocol } from '../base/protocol.ts';
import type { PutOperation } from '../datastore/state-machine/model.ts';
import type { StateView } from '../datastore/state-machine/reading.ts';
import type { MemberContext } from './member-context.ts';
import type { Report } from './members/reports.ts';
import { predecessorsKey } from './members/roster.ts';
import { ownPrefix } from './own-records.ts';

export const editionKey = Buffer.from(ownPrefix + editionName);

export function readEdition(view: StateView): number {
  return parseEdition(view.get(editionKey)?.value);
}

/** A cluster that continues with earlier data keeps the edition of that data. */
export function foundingEdition(view: StateView): readonly PutOperation[] {
  if (view.get(predecessorsKey) !== null) return [];
  return [{ operation: 'put', key: editionKey, value: Buffer.from(String(lastEdition)) }];
}

const markKey = Buffer.from(ownPrefix + previousVersionMark);

export const putMark: PutOperation = { operation: 'put', key: markKey, value: Uint8Array.of(1) };

/**
 * The protocol below which a member is outdated. A site without the mark has never been updated, and this
 * machine has joined it by mistake. Its members then keep their seats and their data.
 */
export function requiredProtocol(view: StateView): number {
  return view.get(markKey) === null ? 0 : oldestProtocol;
}

/**
 * Runs on the leader. Throws `StoreError`.
 * @param readReports returns the report of each member; null for one that is offline
 */
export async function keepMark(
  { replica, store }: Pick<MemberContext, 'replica' | 'store'>,
  readReports: () => readonly (Report | null)[],
): Promise<void> {
  if (replica.machine.view.get(markKey) !== null) return;
  const reports = readReports();
  if (
    reports.length > 0 &&
    reports.every((report) => report !== null && protocolOfReport(report) >= oldestProtocol)
  )
    await store.transact({ success: [putMark] });
}
