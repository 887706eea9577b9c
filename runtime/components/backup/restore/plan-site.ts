/**
 * Adapts the objects of a backup to new machines. This happens before the new cluster starts, so that no
 * controller acts on the old nodes, and no pod starts without its files. Pure.
 */

import type { Manifest, SavedVolume } from '../../../cluster/backup/manifest.ts';
import type { Repository } from '../../../cluster/backup/repository.ts';
import type { ApiObject } from '../../../kubernetes/api/objects/object-bytes.ts';
import { isSet, objectAt, stringAt } from '../../../kubernetes/api/objects/read-path.ts';
import { bytesOf } from '../../../kubernetes/controllers/volumes/find-volume.ts';
import {
  awaitedNodesAnnotation,
  restoreAnnotation,
} from '../../../kubernetes/controllers/volumes/restore-marks.ts';
import { imageOrderObject } from '../images/image-order.ts';
import { hasController, hasEnded, isManaged } from '../volumes/plan-volumes.ts';
import { accessObject, orderObject } from './orders.ts';

export interface SiteRestore {
  readonly manifest: Manifest;
  readonly repository: Repository;
  /** The name of the restoring machine. */
  readonly self: string;
  readonly expectedNodes: number;
  readonly newUid: () => string;
}

export type StoredObjects = Readonly<Record<'claims' | 'volumes' | 'pods' | 'nodes', readonly ApiObject[]>>;

export function planSite({ claims, volumes, pods, nodes }: StoredObjects, restore: SiteRestore) {
  const { manifest, repository, newUid } = restore;
  const removed = nodes.filter(({ metadata }) => metadata.name !== restore.self);
  const written = manifest.images.map((source) => imageOrderObject({ ...repository, source }));
  const awaited = Math.min(restore.expectedNodes, nodes.length);
  const waiting = awaited > 1 ? { [awaitedNodesAnnotation]: String(awaited) } : {};
  for (const claim of claims) {
    const { namespace = '', name = '', uid } = claim.metadata;
    const volume = volumes.find((one) => stringAt(one, 'spec', 'claimRef', 'uid') === uid && isManaged(one));
    const source = manifest.volumes.find((one) => one.uid === uid);
    const isEmpty = volume && manifest.leftOut.some((one) => one.uid === uid && one.kind === 'empty');
    // Other claims keep their volumes, which are reported as lost unless their machine returns.
    if (source === undefined && !isEmpty) continue;
    if (volume !== undefined) removed.push(volume);
    const id = newUid();
    written.push(unboundClaim(claim, id, source ? { ...waiting, [restoreAnnotation]: id } : {}, source));
    if (source === undefined) continue;
    written.push(
      orderObject({
        id,
        namespace,
        name,
        source,
        address: repository.address,
        mustStopPods: false,
        problem: '',
      }),
    );
    if (repository.password !== '') written.push(accessObject(id, repository));
  }
  for (const pod of pods.filter((one) => stringAt(one, 'spec', 'nodeName') !== '')) {
    if (hasController(pod) || hasEnded(pod) || isSet(pod.metadata, 'deletionTimestamp')) removed.push(pod);
    else written.push(unscheduledPod(pod, newUid()));
  }
  return { removed, written };
}

/**
 * With a new UID, the claim gets a volume of another name. So files that have survived are not overwritten.
 */
export function unboundClaim(
  claim: ApiObject,
  uid: string,
  marks: object,
  source: SavedVolume | undefined,
): ApiObject {
  const kept = Object.entries(objectAt(claim.metadata, 'annotations')).filter(
    ([key]) => !/^(pv\.kubernetes\.io\/|trivet\/restore)|\/(selected-node|storage-provisioner)$/.test(key),
  );
  const { volumeName, selector, ...spec } = objectAt(claim, 'spec');
  const size = stringAt(spec, 'resources', 'requests', 'storage');
  return {
    ...claim,
    metadata: { ...claim.metadata, uid, annotations: { ...Object.fromEntries(kept), ...marks } },
    spec: { ...spec, resources: { requests: { storage: sizeFor(size, source?.bytes ?? 0) } } },
    status: { phase: 'Pending' },
  };
}

/** A volume without a quota may have outgrown its claim. The new volume has a quota, so it needs more. */
export function sizeFor(requested: string, usedBytes: number): string {
  return usedBytes <= bytesOf(requested) ? requested : `${Math.ceil((1.5 * usedBytes) / 2 ** 20)}Mi`;
}

function unscheduledPod(pod: ApiObject, uid: string): ApiObject {
  const { nodeName, ephemeralContainers, ...spec } = objectAt(pod, 'spec');
  const status = { phase: 'Pending', qosClass: stringAt(pod, 'status', 'qosClass') };
  return { ...pod, metadata: { ...pod.metadata, uid }, spec, status };
}
