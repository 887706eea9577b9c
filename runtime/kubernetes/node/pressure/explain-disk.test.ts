import t from 'tap';
import { fakeClock } from '../../../testing/fake-clock.ts';
import type { Pod } from '../../api/schemas/generated/types/api-core-v1.ts';
import type { CriClient } from '../engine/cri-client.ts';
import { explainDisk } from './explain-disk.ts';

const directory = t.testdir({ used: { claims: { 'pvc-1': {} } } });

function explain(
  pods: readonly Pod[],
  images: readonly object[],
  volume: object | null = null,
): Promise<string> {
  const engine = { listImages: async () => ({ images }), listContainerStats: async () => ({ stats: [] }) };
  const options = {
    engine: engine as unknown as CriClient,
    pods: () => pods,
    directories: { pods: volume ? `${directory}/used` : directory, logs: directory, kubelet: directory },
    ask: async (request: object) => ({
      bytes: /\/volumes\/|pvc-1/.test(JSON.stringify(request)) ? 2 ** 28 : 0,
    }),
    volumeReader: { find: async () => volume as never },
    tell: () => {},
    clock: fakeClock(),
  };
  return explainDisk(options, {
    resource: 'ephemeral-storage',
    message: 'Full.',
    minBytes: 1e7,
    minTotalBytes: 0,
  });
}

t.test('explainDisk names large pods and images, and host paths that may be large', async (t) => {
  const containers = [{ name: 'main', volumeMounts: [{ name: 'host', mountPath: '/h' }] }];
  const volumes = [
    { name: 'cache', emptyDir: {} },
    { name: 'host', hostPath: { path: '/srv/films' } },
  ];
  const pod = { metadata: { namespace: 'd', name: 'p', uid: 'u' }, spec: { containers, volumes } };
  const text = await explain([pod], [{ repoTags: ['model:1'], size: 2 ** 29 }]);
  t.match(text, 'Space is used by image model:1 (512Mi), pod d/p (256Mi).');
  t.match(text, '"/srv/films" of pod d/p');
  t.match(await explain([], []), 'Full. No PVC, pod or image is large');
});

t.test('explainDisk names a PVC only for the volume that the PVC has now', async (t) => {
  const spec = { claimRef: { namespace: 'default', name: 'data', uid: 'u' } };
  const inPhase = (phase: string) => explain([], [], { spec, status: { phase } });
  t.match(await inPhase('Bound'), 'The PVC default/data uses 256Mi: delete files in it, or the PVC.');
  const text = await inPhase('Released');
  t.match(text, /released volume pvc-1 uses 256Mi.*"trivet volumes erase pvc-1"/);
  t.notMatch(text, 'the PVC');
});
