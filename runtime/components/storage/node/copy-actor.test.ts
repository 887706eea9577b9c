import t, { type Test } from 'tap';
import { sampleRecord } from '../testing/samples.ts';
import { CopyActor } from './copy-actor.ts';

/** Returns whether the disk counts as failed, if the kernel reports this state after a disconnection. */
async function hasFailedAfter(t: Test, disk: string | null, beside?: 'abort' | 'takeDown'): Promise<boolean> {
  const directory = t.testdir();
  const directories = { pods: directory, kubelet: directory, run: directory };
  const actor = new CopyActor({ directories, clock: { now: () => 0 } } as never, 'volume', 7);
  const succeed = async () => {};
  const state = () => (disk === null ? null : { connection: 'StandAlone', disk });
  Object.assign(actor.drbd, { disconnect: succeed, remove: succeed, state });
  Object.assign(actor.mount, { killPods: succeed });
  const step = actor.act({ kind: 'disconnect' }, { record: sampleRecord() } as never, {} as never);
  await Promise.all([step, beside && actor[beside]()]);
  return actor.history.facts().hasFailed;
}

t.test('a disk that fails during a disconnection counts as failed', async (t) => {
  t.equal(await hasFailedAfter(t, 'UpToDate'), false);
  t.equal(await hasFailedAfter(t, 'Diskless', 'abort'), false, 'the node has detached it');
  t.equal(await hasFailedAfter(t, 'Diskless'), true);
});

t.test('a secondary device that vanishes during a disconnection counts as failed', async (t) => {
  t.equal(await hasFailedAfter(t, null, 'takeDown'), false, 'the node has removed it');
  t.equal(await hasFailedAfter(t, null), true);
});
