import t from 'tap';
import { Drbd } from './drbd.ts';

t.test('abort resumes the writes only after the kernel has let go of the disk', async (t) => {
  const device = { connection: 'StandAlone', disk: 'UpToDate', isFrozen: true };
  const calls: string[] = [];
  const ask = async ({ input }: { readonly input: string }): Promise<void> => {
    calls.push(`${input} with ${device.disk}`);
    if (!input.includes('detach')) return;
    device.disk = 'Failed';
    setImmediate(() => Object.assign(device, { disk: 'Diskless' }));
  };
  const drbd = Object.assign(new Drbd(7, t.testdir(), ask as never), { state: () => device });
  await drbd.abort();
  t.strictSame(calls, ['drbdsetup detach 7 --force with UpToDate', 'drbdsetup resume-io 7 with Diskless']);
});
