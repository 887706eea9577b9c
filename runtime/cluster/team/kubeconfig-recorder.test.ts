import t from 'tap';
import { RpcError } from '../../peers/rpc.ts';
import type { MemberContext } from '../member-context.ts';
import { KubeconfigRecorder } from './kubeconfig-recorder.ts';

t.test('KubeconfigRecorder gives way to a leader that refuses, but not to a silent one', async (t) => {
  const context = {
    settings: { now: { dataDirectory: t.testdir({}) } },
    replica: { machine: { view: { get: () => null } } },
  } as unknown as MemberContext;
  const record = (leader: () => Promise<unknown>) => {
    const recorder = new KubeconfigRecorder(context, leader, 10);
    return recorder
      .record({ id: 'a', owner: 'b', authority: 'c', role: 'full', createdAt: '', label: '' })
      .finally(() => recorder.close());
  };
  await t.rejects(
    record(() => Promise.reject(new RpcError('refused', 'removed'))),
    /removed/,
  );
  t.strictSame(await record(() => new Promise(() => {})), { serial: 1, displaced: [], isListed: false });
});
