/** Runs the migrations that have not run yet, and records each. */
import type { Log } from '../base/logging/log.ts';
import { protocol } from '../base/protocol.ts';
import type { StoredRecord } from '../base/records/record.ts';
import type { Progress } from '../cluster/migration-records.ts';
import { keyOf, putRecord } from '../cluster/own-records.ts';
import type { Store } from '../datastore/store.ts';
import type { Migration } from './migration.ts';

export interface MigrationRun<Context> {
  readonly store: Pick<Store, 'range' | 'transact'>;
  readonly record: StoredRecord<Progress>;
  readonly load: () => Promise<readonly Migration<Context>[]>;
  readonly context: Context;
  readonly log: Log;
}

/** The caller must know that no member can return to an earlier protocol. Rejects if a migration fails. */
export async function runMigrations<Context>(run: MigrationRun<Context>): Promise<void> {
  const { store, record, context, log } = run;
  let progress = await readProgress(run);
  if (progress.migrated >= protocol) return;
  const save = async (change: Partial<Progress>): Promise<void> => {
    progress = { ...progress, ...change };
    await store.transact({ success: [putRecord(record, progress)] });
  };
  for (const migration of await run.load()) {
    const { name } = migration;
    if (migration.protocol <= progress.migrated || progress.done.includes(name)) continue;
    await migration.run(context);
    await save({ done: [...progress.done, name] });
    log.info({ migration: name }, 'stored data is migrated');
  }
  await save({ migrated: protocol, done: [] });
  log.info({ record: record.title }, 'all migrations have run');
}

export async function readProgress({
  store,
  record,
}: Pick<MigrationRun<unknown>, 'store' | 'record'>): Promise<Progress> {
  return record.decode((await store.range({ key: keyOf(record) })).items[0]?.value);
}
