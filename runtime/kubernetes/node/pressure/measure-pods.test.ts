import t from 'tap';
import type { AskHelper } from '../../../base/helper.ts';
import type { CriClient } from '../engine/cri-client.ts';
import { podPathsOf } from '../pods/paths.ts';
import { diskOfPods, freeableDisk } from './measure-pods.ts';
import { exceededDiskLimit } from './pod-disk-limits.ts';

const largeBytes = 2 ** 21;
const pod = {
  metadata: { uid: 'u' },
  spec: { containers: [{ name: 'c', resources: { limits: { 'ephemeral-storage': '1Mi' } } }] },
};
const engine = { listContainerStats: async () => ({ stats: [] }) } as unknown as CriClient;

const directories = { pods: '/pods', logs: t.testdir(), kubelet: '/kubelet' };
const paths = podPathsOf(directories, pod);

for (const file of [paths.hostsFile, paths.terminationMessage('c', 0)])
  t.test(`${file} counts for the pod's disk limit, and for evictions`, async (t) => {
    const ask: AskHelper = async (request) => ({
      bytes: request.operation === 'measure' && file.startsWith(request.path) ? largeBytes : 0,
    });
    const options = { engine, directories, ask };
    t.match(exceededDiskLimit(pod, (await diskOfPods(options, [pod])).get('u')!), /exceeds the total limit/);
    t.ok((await freeableDisk(options, [pod], 0)).get('u')! >= largeBytes);
  });
