import t from 'tap';
import type { ApiObject } from '../../../kubernetes/api/objects/object-bytes.ts';
import { replicationAnnotation } from '../../../kubernetes/api/objects/replication-annotation.ts';
import { isFenced } from './plan-pods.ts';
import { StorageView } from './site.ts';

const record = { origin: 'cluster/replicated', writer: 'b', copies: [] };
const claims = ['replicated', 'driver'];
const pod = {
  metadata: { namespace: 'd', name: 'p', deletionTimestamp: '2026-01-01T00:00:00Z' },
  spec: {
    nodeName: 'a',
    containers: [{ volumeMounts: claims.map((name) => ({ name })) }],
    volumes: claims.map((name) => ({ name, persistentVolumeClaim: { claimName: name } })),
  },
} as unknown as ApiObject;

/** The pod's node is offline, and its replicated volume has another writer. */
function isFencedWith(accessMode: string, volumesInUse: readonly string[]): boolean {
  const volumeOf = (name: string, spec: object, annotations = {}) => ({
    metadata: { name, uid: name, annotations },
    spec: { ...spec, claimRef: { namespace: 'd', name } },
  });
  const volumes = [
    volumeOf('replicated', {}, { [replicationAnnotation]: JSON.stringify(record) }),
    volumeOf('driver', { accessModes: [accessMode], csi: { driver: 'san', volumeHandle: 'h' } }),
  ];
  const nodes = [{ metadata: { name: 'a' }, status: { volumesInUse } }];
  return isFenced(pod, new StorageView({ members: [], nodes, pods: [pod], volumes } as never), 'cluster');
}

t.test('isFenced keeps a pod with an attached disk that names no file system', async (t) => {
  const attached = ['kubernetes.io/csi/san^h'];
  t.notOk(isFencedWith('ReadWriteOnce', attached));
  t.ok(isFencedWith('ReadWriteMany', attached), 'several nodes may write to this volume');
  t.ok(isFencedWith('ReadWriteOnce', []), 'a share without attachments moves');
});

t.test('a pod that asks for a fast failover is removed without an eviction', async (t) => {
  const key = 'node.kubernetes.io/unreachable';
  const usual = {
    asks: 'true',
    tolerationSeconds: 30 as number | bigint | undefined,
    writer: null as string | null,
    taints: [{ key, effect: 'NoExecute' }],
    annotations: {},
    isRestarting: false,
    others: [{ metadata: { name: 'b' } }],
  };
  const isRemoved = (changes: Partial<typeof usual>): boolean => {
    const { asks, tolerationSeconds, writer, taints, annotations, isRestarting, others } = {
      ...usual,
      ...changes,
    };
    const metadata = {
      namespace: 'd',
      name: 'p',
      annotations: { 'trivet/fast-failover': asks },
      ownerReferences: [{ kind: 'StatefulSet', controller: true }],
    };
    const tolerations = [{ key, operator: 'Exists', effect: 'NoExecute', tolerationSeconds }];
    const fast = { metadata, spec: { ...(pod.spec as object), tolerations } } as unknown as ApiObject;
    const stored = { [replicationAnnotation]: JSON.stringify({ ...record, writer }) };
    const volume = {
      metadata: { name: 'replicated', uid: 'replicated', annotations: stored },
      spec: { claimRef: { namespace: 'd', name: 'replicated' } },
    };
    const site = {
      members: [{ name: 'a', isOnline: false, isRestarting }],
      nodes: [{ metadata: { name: 'a', annotations }, spec: { taints } }, ...others],
      pods: [fast],
      volumes: [volume],
    };
    return isFenced(fast, new StorageView(site as never), 'cluster');
  };
  t.ok(isRemoved({}));
  t.notOk(isRemoved({ writer: 'a' }), 'its node is still the writer');
  t.notOk(isRemoved({ asks: 'false' }));
  t.notOk(isRemoved({ tolerationSeconds: 31 }), 'a longer toleration holds');
  t.notOk(isRemoved({ tolerationSeconds: undefined }), 'so does an endless one');
  t.notOk(isRemoved({ tolerationSeconds: 2n ** 63n - 1n }), 'and the largest int64');
  t.notOk(isRemoved({ taints: [] }), 'evictions are paused');
  t.notOk(isRemoved({ annotations: { 'trivet/switched-off': 'boot' } }), 'the site was shut down');
  t.notOk(isRemoved({ isRestarting: true }), 'the machine answers');
  t.notOk(isRemoved({ others: [] }), 'no other node could run it');
});
