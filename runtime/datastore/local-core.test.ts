import t from 'tap';
import { realDependencies } from './clock.ts';
import { Commands } from './commands-in-flight.ts';
import { LocalCore } from './local-core.ts';
import { openSoloStore } from './testing/solo-store.ts';

t.test('a request that outlives its replica does not read the closed state', async (t) => {
  const { core, replica, close } = await openSoloStore(t, t.testdir());
  const revision = await core.revision({ serializable: false });
  const local = new LocalCore(replica, new Commands(realDependencies.random), realDependencies);
  t.equal(await local.revision(true), revision);
  await close();
  t.notOk(local.followsLog);
  t.equal(await local.revision(true), null);
  t.equal(local.changes(1, false), null);
});

t.test('a replica without a leader answers only the serializable reads that ask for it', async (t) => {
  const { replica } = await openSoloStore(t, t.testdir());
  const status = { ...replica.status(), leader: null };
  const alone = {
    status: () => status,
    machine: replica.machine,
    hasStopped: false,
  } as unknown as typeof replica;
  const local = new LocalCore(alone, new Commands(realDependencies.random), realDependencies);
  const query = {
    key: Uint8Array.of(1),
    end: undefined,
    revision: 0,
    maxItems: 1,
    keysOnly: true,
    count: false,
  };
  const answers = async (serializable: boolean, withoutLeader: boolean) =>
    (await local.page({ ...query, serializable, withoutLeader })) !== null;
  t.same(
    [await answers(true, true), await answers(true, false), await answers(false, true)],
    [true, false, false],
  );
  status.configuration = { ...status.configuration, voters: [] };
  t.equal(await answers(true, true), false, 'a spare has no replica');
});
