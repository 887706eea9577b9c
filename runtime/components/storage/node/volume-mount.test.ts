import t from 'tap';
import type { AskHelper } from '../../../base/helper.ts';
import { VolumeMount } from './volume-mount.ts';

t.test('the pods of a volume are killed although their directories cannot be read', async (t) => {
  const directories = { pods: '/failed/pods', kubelet: '/failed/kubelet' };
  const published = (uid: string) => `/failed/kubelet/pods/${uid}/volumes/kubernetes.io~local-volume/data`;
  const mountinfo = [
    ['147:7', '/failed/pods/replicated/data'],
    ['147:7', published('a')],
    ['147:7', published('a')],
    ['147:7', published('b')],
    ['147:7', published('ended')],
    ['147:70', published('other')],
  ].map(([device, point], index) => `${index + 2} 1 ${device} /data ${point} rw - ext4 /dev/drbd7 rw\n`);
  const root = t.testdir({
    proc: { self: { mountinfo: mountinfo.join('') } },
    sys: { fs: { cgroup: { kubepods: { poda: {}, podother: {}, besteffort: { podb: {} } } } } },
  });
  const requests: unknown[] = [];
  const ask: AskHelper = async (request) => {
    requests.push(request);
    return {};
  };
  await new VolumeMount(directories, 'data', ask, root).killPods(7);
  const kill = (path: string) => ({ operation: 'makeCgroup', path, settings: { 'cgroup.kill': '1' } });
  t.strictSame(requests, [kill('/kubepods/poda'), kill('/kubepods/besteffort/podb')]);
});
