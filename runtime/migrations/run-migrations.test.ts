import t from 'tap';
import { createLog } from '../base/logging/log.ts';
import { protocol } from '../base/protocol.ts';
import { clusterProgress } from '../cluster/migration-records.ts';
import type { PutOperation } from '../datastore/state-machine/model.ts';
import { mayMigrate } from './migrate-cluster.ts';
import { type MigrationRun, runMigrations } from './run-migrations.ts';

/** Runs three migrations. The write with the number `cutAt` is lost, as in a power cut. */
function stage(cutAt: number, stored?: string) {
  const ran: string[] = [];
  let value: Uint8Array | undefined = stored === undefined ? undefined : Buffer.from(stored);
  let writes = 0;
  const store = {
    range: async () => ({ items: value ? [{ value }] : [] }),
    transact: async ({ success }: { success: [PutOperation] }) => {
      writes += 1;
      if (writes === cutAt) throw new Error('no power');
      value = success[0].value;
    },
  } as unknown as MigrationRun<null>['store'];
  const migrations = [protocol - 1, protocol, protocol].map((number, index) => {
    const name = 'abc'[index]!;
    return { name, protocol: number, run: async () => void ran.push(name) };
  });
  const run = () =>
    runMigrations({
      store,
      record: clusterProgress,
      load: async () => migrations,
      context: null,
      log: createLog(() => {}),
    });
  return { ran, run };
}

t.test('runMigrations repeats only the migration that a power cut has interrupted', async (t) => {
  for (const [index, expected] of ['aabc', 'abbc', 'abcc', 'abc'].entries()) {
    const { ran, run } = stage(index + 1);
    await t.rejects(run());
    await run();
    await run();
    t.equal(ran.join(''), expected);
  }
});

t.test('runMigrations leaves out the migrations of protocols that are complete', async (t) => {
  const { ran, run } = stage(0, JSON.stringify({ migrated: protocol - 1, done: [] }));
  await run();
  t.equal(ran.join(''), 'bc');
});

t.test('mayMigrate waits for every member’s trial, unless the data was restored', async (t) => {
  const [progress, passed] = [
    { migrated: 0, done: [] },
    { protocol, isOnTrial: false },
  ];
  t.ok(mayMigrate(progress, [passed, passed]));
  for (const other of [null, { ...passed, isOnTrial: true }, { knowsKubeconfigs: true, isOnTrial: false }]) {
    t.notOk(mayMigrate(progress, [passed, other]));
    t.ok(mayMigrate({ ...progress, founded: protocol }, [passed, other]));
  }
  t.notOk(mayMigrate(progress, []));
});
