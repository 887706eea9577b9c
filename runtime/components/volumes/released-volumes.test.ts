import t from 'tap';
import { noticeReleased } from './released-volumes.ts';

const volumeOf = (phase: string, policy = 'Retain', provisioner = 'trivet.local/directory') => ({
  apiVersion: 'v1',
  kind: 'PersistentVolume',
  metadata: { name: 'a', annotations: { 'pv.kubernetes.io/provisioned-by': provisioner } },
  spec: { persistentVolumeReclaimPolicy: policy, claimRef: { namespace: 'shop', name: 'data' } },
  status: { phase },
});

t.test('noticeReleased counts only the volumes that stay on the site’s own disks', async (t) => {
  const others = [volumeOf('Bound'), volumeOf('Released', 'Delete'), volumeOf('Released', 'Retain', 'nfs')];
  t.strictSame(noticeReleased(others), []);
  t.has(noticeReleased([...others, volumeOf('Released'), volumeOf('Released')]), [
    { code: 'VolumesReleased', title: '2 released volumes keep earlier data of shop/data on the disks.' },
  ]);
});
