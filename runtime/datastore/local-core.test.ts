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
