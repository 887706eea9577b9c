/**
 * Keeps a disk without attachments from being mounted on two nodes. The scheduler is not enough: a pod has
 * ended, and is replaced, before its node has unmounted the disk.
 */
import type { ApiObject } from '../../api/objects/object-bytes.ts';
import { resources } from '../../client/object-ref.ts';
import { isOutOfService } from '../../controllers/pods/plan-pod-end.ts';
import { reaches } from '../../controllers/volumes/find-volume.ts';
import { VolumeNotReady } from '../volumes/volume-driver.ts';
import type { CsiOptions } from './options.ts';
import type { CsiVolume } from './plan-volume.ts';

/** @throws VolumeNotReady */
export async function requireFreeDisk({ master, nodeName }: CsiOptions, volume: CsiVolume): Promise<void> {
  for (const node of (await master.list({ ...resources.nodes, namespace: '' })).items) {
    const { name = '', labels = {} } = node.metadata;
    if (name === nodeName || !node.status?.volumesInUse?.includes(volume.uniqueName)) continue;
    // Such a machine has no mounts, and does not correct its list.
    if (isOutOfService(node)) continue;
    // The built-in disks of two machines can have the same handle.
    if (reaches({ name, labels }, volume.persistent as ApiObject))
      throw new VolumeNotReady(
        `the node ${name} has not unmounted this disk yet. If it is lost, switch it off and run "kubectl taint node ${name} node.kubernetes.io/out-of-service:NoExecute"`,
      );
  }
}
