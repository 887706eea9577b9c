/** The records of how far the cluster's data is migrated. `runtime/migrations/` has the migrations. */
import * as z from 'zod';
import { protocol } from '../base/protocol.ts';
import { defineRecord } from '../base/records/record.ts';
import type { PutOperation } from '../datastore/state-machine/model.ts';
import type { StateView } from '../datastore/state-machine/reading.ts';
import { predecessorsKey } from './members/roster.ts';
import { putRecord, readRecord } from './own-records.ts';

const progress = {
  version: 1,
  schema: z.object({
    /** All migrations up to this protocol have run. */
    migrated: z.int().min(0),
    /** The names of the later migrations that have run. */
    done: z.array(z.string()).readonly(),
    /** The protocol with which this cluster was founded. Its data has no earlier version to return to. */
    founded: z.int().min(0).optional(),
  }),
  empty: { migrated: 0, done: [] },
  // Every migration accepts its own result.
  whenDamaged: 'useEmpty',
} as const;
export type Progress = z.infer<typeof progress.schema>;

export const clusterProgress = defineRecord<Progress, Progress>({
  ...progress,
  title: 'the progress of the cluster’s migrations',
  place: { datastore: 'migrations' },
});

/** It is in the datastore of the objects, which can be an external etcd. */
export const objectProgress = defineRecord<Progress, Progress>({
  ...progress,
  title: 'the progress of the objects’ migrations',
  place: { datastore: 'object-migrations' },
});

/** A new cluster has nothing to migrate. One that continues with earlier data migrates it at once. */
export function foundingProgress(view: StateView): readonly PutOperation[] {
  if (view.get(predecessorsKey) !== null)
    return [putRecord(clusterProgress, { ...readRecord(view, clusterProgress), founded: protocol })];
  const complete = { migrated: protocol, done: [] };
  return [putRecord(clusterProgress, complete), putRecord(objectProgress, complete)];
}
