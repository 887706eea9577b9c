/** Decides when a pod must make way for a replacement on the other copy of its volumes. Pure. */

import type { ApiObject } from '../../../kubernetes/api/objects/object-bytes.ts';
import type { Pod } from '../../../kubernetes/api/schemas/generated/types/api-core-v1.ts';
import { controllerOf } from '../../../kubernetes/client/machinery/ownership.ts';
import { isDriverDisk } from '../../../kubernetes/controllers/csi/demands.ts';
import { canMove } from '../../../kubernetes/controllers/taints/can-move.ts';
import { recordOf, type VolumeRecord } from '../../../kubernetes/controllers/volumes/replicated-class.ts';
import { usedVolumes } from '../../../kubernetes/node/volumes/pod-volumes.ts';
import { usableCopies } from '../arbiter.ts';
import { originOf } from '../volume-object.ts';
import { claimKeys, isTerminating, nodeOf, type StorageView } from './site.ts';

/**
 * Whether an evicted pod of an offline node has certainly lost its volumes. Kubernetes would wait for the
 * node to confirm the pod's end, so a StatefulSet would never replace it.
 */
export function isFenced(pod: ApiObject, site: StorageView, clusterId: string): boolean {
  const node = nodeOf(pod);
  if (node === '' || site.isOnline(node) || !isTerminating(pod)) return false;
  if (pod.metadata.deletionGracePeriodSeconds === 0) return false;
  const holder = site.nodes.find(({ metadata }) => metadata.name === node) ?? null;
  // The arbiter cannot keep the pod from writing to the disk of a CSI driver.
  if (claimKeys(pod).some((claim) => isDriverDisk(site.volumeOf(claim), holder))) return false;
  return recordsOf(pod, site, clusterId)?.every(({ writer }) => writer !== node) === true;
}

/** Whether the pod waits on a node without a usable copy, while its replacement could run elsewhere. */
export function isMisplaced(pod: ApiObject, site: StorageView, clusterId: string): boolean {
  const node = nodeOf(pod);
  const owner = controllerOf(pod);
  if (!site.isOnline(node) || isTerminating(pod) || !owner || owner.kind === 'DaemonSet') return false;
  const usable = recordsOf(pod, site, clusterId)?.map(usableCopies) ?? [];
  if (usable.some((copies) => copies.length === 0)) return false;
  if (usable.every((copies) => copies.some((copy) => copy.node === node))) return false;
  return canMove(pod, {
    nodes: site.nodes,
    volumeOf: (namespace, name) => site.volumeOf(`${namespace}/${name}`),
    ownerOf: () => null,
  });
}

/** Returns null if the pod mounts no replicated volume, or one whose record may be outdated. */
function recordsOf(pod: ApiObject, site: StorageView, clusterId: string): readonly VolumeRecord[] | null {
  const records: VolumeRecord[] = [];
  for (const claim of claimKeys({ ...pod, spec: { volumes: usedVolumes(pod as Pod) } } as ApiObject)) {
    const volume = site.volumeOf(claim);
    const record = recordOf(volume);
    if (volume === null || record === null) continue;
    if (record.origin !== originOf(clusterId, volume)) return null;
    records.push(record);
  }
  return records.length > 0 ? records : null;
}
