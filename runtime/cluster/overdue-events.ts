/**
 * Deletes Kubernetes' events whose leases should have expired. Each new leader restarts all leases, so events
 * would fill the datastore of a site that loses its leader or its power every hour. The leader therefore
 * records which revision the events have reached at which time of the cluster's clock.
 */

import * as z from 'zod';
import { monotonicNow } from '../base/host/time.ts';
import { defineRecord } from '../base/records/record.ts';
import type { RangeQuery } from '../datastore/state-machine/model.ts';
import { type Store, StoreError } from '../datastore/store.ts';
import { keyOf, putRecord } from './own-records.ts';

const text = new TextEncoder();
const events = { key: text.encode('/registry/events/'), end: text.encode('/registry/events0') };

const everyMilliseconds = 5 * 60_000;
/** An event's lease lasts 61 minutes, and the cluster's clock can lag by ten after a restart. */
const overdueSeconds = 71 * 60;

/** All events up to `revision` were written before `seconds` on the cluster's clock. The oldest is first. */
export const eventMarksRecord = defineRecord({
  title: 'the ages of events',
  place: { datastore: 'event-marks' },
  version: 1,
  schema: z.array(z.object({ revision: z.int().min(1), seconds: z.number() })).readonly(),
  empty: [],
  whenDamaged: 'useEmpty',
});

/** Returns the leader's duty, which rejects with `StoreError`. */
export function overdueEventsDuty(store: Store, clock: { readonly now: () => number }): () => Promise<void> {
  let lastMilliseconds = monotonicNow();
  return async () => {
    if (monotonicNow() - lastMilliseconds < everyMilliseconds) return;
    await deleteOverdueEvents(store, clock.now());
    lastMilliseconds = monotonicNow();
  };
}

/** Writes nothing at a site without events. Rejects with `StoreError`. */
export async function deleteOverdueEvents(store: Store, nowSeconds: number): Promise<void> {
  const [stored] = (await store.range({ key: keyOf(eventMarksRecord) })).items;
  const marks = eventMarksRecord.decode(stored?.value);
  const overdue = marks.findLast(({ seconds }) => nowSeconds - seconds >= overdueSeconds);
  if (overdue !== undefined) await revokeLeases(store, { ...events, mostModifyRevision: overdue.revision });
  const kept = marks.filter(({ seconds }) => nowSeconds - seconds < overdueSeconds);
  const leastModifyRevision = (marks.at(-1)?.revision ?? 0) + 1;
  const { items, revision } = await store.range({ ...events, leastModifyRevision, keysOnly: true, limit: 1 });
  if (items.length > 0) kept.push({ revision, seconds: nowSeconds });
  else if (overdue === undefined) return;
  await store.transact({ success: [putRecord(eventMarksRecord, kept)] });
}

/** Only events of the same minute share a lease, so all of them are due. */
async function revokeLeases(store: Store, query: RangeQuery): Promise<void> {
  const { items } = await store.range({ ...query, keysOnly: true });
  for (const id of new Set(items.flatMap(({ lease }) => lease || [])))
    await store.revokeLease(id).catch((error: unknown) => {
      if (!(error instanceof StoreError && error.code === 'leaseNotFound')) throw error;
    });
}
