import t from 'tap';
import { fakeClock } from '../../../testing/fake-clock.ts';
import { BackupLeader } from './backup-leader.ts';
import { currentRecord } from './plan-schedule.ts';
import { readClusterProblems } from './start.ts';

t.test('a full repository lets backups expire, unless it is damaged', async (t) => {
  for (const damagedPacks of [null, []]) {
    const record = {
      ...currentRecord(null, 'c', '', 0),
      problem: 'no space left',
      verification: { damagedPacks },
    };
    const site = {
      clock: fakeClock(),
      config: () => ({ addons: {}, dataDirectory: '/none', admin: { socket: '/none/socket' } }),
      credentials: () => ({ clusterId: 'c' }),
      client: { find: async () => ({ data: { record: JSON.stringify(record) } }), patch: async () => {} },
    };
    const expire = t.captureFn(async () => {});
    const leader = new BackupLeader({ ...site, signal: new AbortController().signal } as never, expire);
    await t.rejects(leader.backUp('request'), /has no repository/);
    t.equal(expire.calls.length, damagedPacks === null ? 1 : 0);
  }
});

t.test('a damaged record is reported, and is not replaced', async (t) => {
  const patch = t.captureFn(async () => {});
  const site = {
    clock: fakeClock(),
    config: () => ({ addons: {}, dataDirectory: '/none', admin: { socket: '/none/socket' } }),
    credentials: () => ({ clusterId: 'c' }),
    client: { find: async () => ({ metadata: { name: 'trivet-backup' }, data: { record: '{' } }), patch },
  };
  const leader = new BackupLeader({ ...site, signal: new AbortController().signal } as never, async () => {});
  await t.rejects(leader.backUp('request'), { code: 'damagedRecord' });
  t.equal(patch.calls.length, 0);
  t.match(JSON.stringify(await readClusterProblems(site as never)), /BackupFailed.*kubectl delete configmap/);
});
