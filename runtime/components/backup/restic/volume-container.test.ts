import t from 'tap';
import type { CriClient } from '../../../kubernetes/node/engine/cri-client.ts';
import { removeVolumeContainer } from './volume-container.ts';

t.test('removeVolumeContainer leaves a pod with the label trivet/backup alone', async (t) => {
  const touched = new Set<string>();
  const touch = async ({ podSandboxId }: { podSandboxId: string }) => void touched.add(podSandboxId);
  const items = [
    { id: 'own', metadata: { uid: 'trivet-backup' } },
    { id: 'pod', metadata: { name: 'trivet-backup', uid: '5b0c' } },
  ];
  const engine = { listPodSandbox: async () => ({ items }), stopPodSandbox: touch, removePodSandbox: touch };
  await removeVolumeContainer(engine as unknown as CriClient);
  t.strictSame([...touched], ['own']);
});
