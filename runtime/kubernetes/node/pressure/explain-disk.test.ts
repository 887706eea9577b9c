import t from 'tap';
import { fakeClock } from '../../../testing/fake-clock.ts';
import type { Pod } from '../../api/schemas/generated/types/api-core-v1.ts';
import type { CriClient } from '../engine/cri-client.ts';
import { explainDisk } from './explain-disk.ts';

const directory = t.testdir();

function explain(pods: readonly Pod[], images: readonly object[]): Promise<string> {
  const engine = { listImages: async () => ({ images }), listContainerStats: async () => ({ stats: [] }) };
  const options = {
    engine: engine as unknown as CriClient,
    pods: () => pods,
    directories: { pods: directory, logs: directory, kubelet: directory },
    ask: async (request: object) => ({
      bytes: JSON.stringify(request).includes('/volumes/') ? 2 ** 28 : 0,
    }),
    volumeReader: { find: async () => null },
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
