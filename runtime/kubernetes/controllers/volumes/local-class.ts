/**
 * The default StorageClass `local`. Its volumes are directories on the node where the
 * first pod of the claim runs. The pods of the claim then stay on this node.
 */
import type { ApiObject } from '../../api/objects/object-bytes.ts';

export const localProvisioner = 'trivet.local/directory';
/** Keeps a deleted PersistentVolume until its node has removed the directory. */
export const directoryFinalizer = 'trivet.local/directory';
/** The annotation of a PersistentVolume that names the provisioner which created it. */
export const provisionerAnnotation = 'pv.kubernetes.io/provisioned-by';

export const localClass: ApiObject = {
  kind: 'StorageClass',
  apiVersion: 'storage.k8s.io/v1',
  metadata: { name: 'local', annotations: { 'storageclass.kubernetes.io/is-default-class': 'true' } },
  provisioner: localProvisioner,
  allowVolumeExpansion: true,
  reclaimPolicy: 'Delete',
  volumeBindingMode: 'WaitForFirstConsumer',
};
