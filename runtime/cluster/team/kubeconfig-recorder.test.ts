import t from 'tap';
import { RpcError } from '../../peers/rpc.ts';
import type { MemberContext } from '../member-context.ts';
import { KubeconfigRecorder } from './kubeconfig-recorder.ts';
import { ownKeysMarker } from './stored-team.ts';

t.test('KubeconfigRecorder chooses the old form for an older leader, but not for a silent one', async (t) => {
  const context = {
    settings: { now: { dataDirectory: t.testdir({}) } },
    replica: { machine: { view: { get: (key: Uint8Array) => (key === ownKeysMarker ? {} : null) } } },
  } as unknown as MemberContext;
  const record = (leader: () => Promise<unknown>) => {
    const recorder = new KubeconfigRecorder(context, leader, 10);
    return recorder
      .record({ id: 'a', owner: 'b', authority: 'c', role: 'full', createdAt: '', label: '' })
      .finally(() => recorder.close());
  };
  t.equal(await record(() => Promise.reject(new RpcError('unknownMethod', ''))), null);
  await t.rejects(
    record(() => Promise.reject(new RpcError('refused', 'removed'))),
    /removed/,
  );
  t.strictSame(await record(() => new Promise(() => {})), { serial: 1, displaced: [], isListed: false });
});
