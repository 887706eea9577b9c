/** The cluster's ranges of addresses, in the datastore and in messages between members. */

import * as z from 'zod';
import { defineRecord } from '../../base/records/record.ts';
import type { StateView } from '../../datastore/state-machine/reading.ts';
import { keyOf, readRecord } from '../own-records.ts';
import type { ChosenRanges } from './choose-ranges.ts';

const rangeSchema = z.string().max(32).nullable().default(null);
const recordSchema = z.object({
  /** Null while no range is chosen. */
  pods: rangeSchema,
  services: rangeSchema,
  /**
   * Whether a member's machine has a network that overlaps the range for Services. If so, nodes route
   * only the addresses that are assigned to Services, and never the whole range. `isShared` never becomes
   * false again, because a machine that no longer reports the network may only be switched off, and may
   * return.
   */
  isShared: z.boolean().default(false),
});

/** The ranges in the form in which the leader sends them to the other members. */
export const clusterRangesSchema = recordSchema.extend({
  /** Why a range is missing, and what to do, in full sentences; '' if there is no problem. */
  problem: z.string().max(2_000).default(''),
});
export type RangesRecord = z.infer<typeof recordSchema>;
export type ClusterRanges = z.infer<typeof clusterRangesSchema>;

/** The leader chooses missing ranges again, by the settings and the networks of the members. */
export const rangesRecord = defineRecord({
  title: 'the ranges of addresses',
  place: { datastore: 'ranges' },
  version: 1,
  schema: recordSchema,
  empty: { pods: null, services: null, isShared: false },
  whenDamaged: 'useEmpty',
});
export const rangesKey = keyOf(rangesRecord);

/** Returns empty ranges if the cluster has not chosen any yet. */
export function readRanges(view: StateView): RangesRecord {
  return readRecord(view, rangesRecord);
}

export function isComplete(ranges: ChosenRanges): boolean {
  return ranges.pods !== null && ranges.services !== null;
}
