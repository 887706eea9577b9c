import t from 'tap';
import { provideClaim } from './claim-volumes.ts';
import type { VolumeContext } from './volume-context.ts';

function provideFor(namespace: string) {
  const api = {
    find: async () => ({ spec: { volumeName: 'v' }, status: { phase: 'Lost' } }),
    get: async () => ({
      spec: { hostPath: { path: '/srv' }, claimRef: { namespace: 'shop', name: 'data' } },
    }),
  };
  const context = { api, pod: { metadata: { namespace } }, ask: async () => ({}) };
  return provideClaim(context as unknown as VolumeContext, {
    name: 'v',
    persistentVolumeClaim: { claimName: 'data' },
  });
}

t.test('provideClaim refuses a volume that belongs to another PVC', async (t) => {
  t.has(await provideFor('shop'), { path: '/srv' });
  await t.rejects(provideFor('guests'), /belongs to another PVC/);
});

t.test('provideClaim mounts no share that the original of a restored site may still use', async (t) => {
  const api = {
    find: async () => ({ spec: { volumeName: 'v' }, status: { phase: 'Bound' } }),
    get: async () => ({ metadata: { annotations: { 'trivet/held-by-restore': 'true' } }, spec: { nfs: {} } }),
  };
  const volume = { name: 'v', persistentVolumeClaim: { claimName: 'data' } };
  await t.rejects(provideClaim({ api, pod: {} } as never, volume), /trivet backups take-over/);
});
