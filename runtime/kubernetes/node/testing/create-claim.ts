/** Creates the claim `d/data` of the class `local`, already bound, because a test node has no controllers. */
import type { ApiObject } from '../../api/objects/object-bytes.ts';
import { resources } from '../../client/object-ref.ts';
import { localProvisioner, provisionerAnnotation } from '../../controllers/volumes/local-class.ts';
import type { TestNode } from './open-node.ts';

export async function createClaim({ api, createObject }: TestNode): Promise<void> {
  const [capacity, accessModes] = [{ storage: '1Gi' }, ['ReadWriteOnce']];
  await api.create(resources.persistentVolumes, {
    kind: 'PersistentVolume',
    apiVersion: 'v1',
    metadata: { name: 'pvc-1', annotations: { [provisionerAnnotation]: localProvisioner } },
    spec: {
      capacity,
      accessModes,
      hostPath: { path: '/unused' },
      claimRef: { namespace: 'd', name: 'data' },
    },
  } as ApiObject);
  await createObject(resources.persistentVolumeClaims, {
    kind: 'PersistentVolumeClaim',
    metadata: { name: 'data' },
    spec: { accessModes, resources: { requests: capacity }, volumeName: 'pvc-1' },
  });
  const claim = { ...resources.persistentVolumeClaims, namespace: 'd', name: 'data', subresource: 'status' };
  const { metadata } = await api.patch(claim, { kind: 'merge', body: { status: { phase: 'Bound' } } });
  const volume = { ...resources.persistentVolumes, namespace: '', name: 'pvc-1' };
  await api.patch(volume, { kind: 'merge', body: { spec: { claimRef: { uid: metadata.uid } } } });
}
