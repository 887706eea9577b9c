/** Decides when a pod must make way for a replacement on the other copy of its volumes. Pure. */

import type { ApiObject } from '../../../kubernetes/api/objects/object-bytes.ts';
import { isDeleted } from '../../../kubernetes/api/objects/object-state.ts';
import type { Pod, Toleration } from '../../../kubernetes/api/schemas/generated/types/api-core-v1.ts';
import { controllerOf } from '../../../kubernetes/client/machinery/ownership.ts';
import { nodeOf } from '../../../kubernetes/client/machinery/pod-state.ts';
import { isDriverDisk } from '../../../kubernetes/controllers/csi/demands.ts';
import { switchedOffAnnotation } from '../../../kubernetes/controllers/nodes/node-object.ts';
import { unreachableKey } from '../../../kubernetes/controllers/nodes/plan-node-health.ts';
import { canMove } from '../../../kubernetes/controllers/taints/can-move.ts';
import { evictingTaints } from '../../../kubernetes/controllers/taints/plan-evictions.ts';
import { isExclusiveDisk } from '../../../kubernetes/controllers/volumes/external-volumes.ts';
import { recordOf, type VolumeRecord } from '../../../kubernetes/controllers/volumes/replicated-class.ts';
import { usedVolumes } from '../../../kubernetes/node/volumes/pod-volumes.ts';
import { asksForFastFailover, tolerationsOfLoss } from '../../fast-failover.ts';
import { usableCopies } from '../arbiter.ts';
import { originOf } from '../volume-object.ts';
import { claimKeys, type StorageView } from './site.ts';

/** The API gives a pod without a toleration of its own this one. */
const defaultEvictAfterSeconds = 30;

/**
 * Whether an evicted or stranded pod of an offline node has certainly lost its volumes. Kubernetes would
 * wait for the node to confirm the pod's end, so a StatefulSet would never replace it.
 */
export function isFenced(pod: ApiObject, site: StorageView, clusterId: string): boolean {
  const node = nodeOf(pod);
  if (node === '' || site.isOnline(node)) return false;
  if (!isDeleted(pod) && !isStranded(pod, site)) return false;
  if (pod.metadata.deletionGracePeriodSeconds === 0) return false;
  const holder = site.nodes.find(({ metadata }) => metadata.name === node) ?? null;
  // The arbiter cannot keep the pod from writing to the disk of a CSI driver.
  if (claimKeys(pod).some((claim) => isDriverDisk(site.volumeOf(claim), holder))) return false;
  return recordsOf(pod, site, clusterId)?.every(({ writer }) => writer !== node) === true;
}

/** Whether the pod asks for a fast failover, and no toleration keeps it longer than Trivet's default does. */
export function wantsFastFailover(pod: ApiObject): boolean {
  const owner = controllerOf(pod);
  const isPatient = ({ tolerationSeconds = Infinity }: Toleration) =>
    tolerationSeconds > defaultEvictAfterSeconds;
  return asksForFastFailover(pod) && !!owner && !tolerationsOfLoss(pod).some(isPatient);
}

/** Whether such a pod will be evicted from a lost node, because another node can run its replacement. */
export function isStranded(pod: ApiObject, site: StorageView): boolean {
  const node = site.nodes.find(({ metadata }) => metadata.name === nodeOf(pod));
  if (node === undefined || !wantsFastFailover(pod) || site.mayRun(nodeOf(pod))) return false;
  if (node.metadata.annotations?.[switchedOffAnnotation]) return false;
  if (claimKeys(pod).some((claim) => isExclusiveDisk(site.volumeOf(claim)))) return false;
  return evictingTaints(node).some(({ key }) => key === unreachableKey) && canRunElsewhere(pod, site);
}

/** Whether the pod waits on a node without a usable copy, while its replacement could run elsewhere. */
export function isMisplaced(pod: ApiObject, site: StorageView, clusterId: string): boolean {
  const node = nodeOf(pod);
  const owner = controllerOf(pod);
  if (!site.isOnline(node) || isDeleted(pod) || !owner || owner.kind === 'DaemonSet') return false;
  const usable = recordsOf(pod, site, clusterId)?.map(usableCopies) ?? [];
  if (usable.some((copies) => copies.length === 0)) return false;
  if (usable.every((copies) => copies.some((copy) => copy.node === node))) return false;
  return canRunElsewhere(pod, site);
}

function canRunElsewhere(pod: ApiObject, site: StorageView): boolean {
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
