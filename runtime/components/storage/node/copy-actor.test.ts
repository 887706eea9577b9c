import t, { type Test } from 'tap';
import { sampleRecord } from '../testing/samples.ts';
import { CopyActor } from './copy-actor.ts';

/** Returns whether the disk counts as failed, if the kernel reports this state after a disconnection. */
async function hasFailedAfter(t: Test, disk: string, { isAborted = false } = {}): Promise<boolean> {
  const directory = t.testdir();
  const directories = { pods: directory, kubelet: directory, run: directory };
  const actor = new CopyActor({ directories, clock: { now: () => 0 } } as never, 'volume', 7);
  const succeed = async () => {};
  Object.assign(actor.drbd, { disconnect: succeed, state: () => ({ connection: 'StandAlone', disk }) });
  Object.assign(actor.mount, { killPods: succeed });
  const step = actor.act({ kind: 'disconnect' }, { record: sampleRecord() } as never, {} as never);
  await Promise.all([step, isAborted && actor.abort()]);
  return actor.history.facts().hasFailed;
}

t.test('a disk that fails during a disconnection counts as failed', async (t) => {
  t.equal(await hasFailedAfter(t, 'UpToDate'), false);
  t.equal(await hasFailedAfter(t, 'Diskless', { isAborted: true }), false, 'the node has detached it');
  t.equal(await hasFailedAfter(t, 'Diskless'), true);
});
