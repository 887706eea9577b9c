/**
 * Adapts the objects of a backup to new machines. This happens before the new cluster starts, so that no
 * controller acts on the old nodes, and no pod starts without its files. Pure.
 */

import type { Manifest, SavedVolume } from '../../../cluster/backup/manifest.ts';
import type { Repository } from '../../../cluster/backup/repository.ts';
import type {
  ApiObject,
  ClaimObject,
  PodObject,
  VolumeObject,
} from '../../../kubernetes/api/objects/object-bytes.ts';
import { isWitnessNode } from '../../../kubernetes/api/witness-node.ts';
import { hasEnded } from '../../../kubernetes/client/machinery/pod-state.ts';
import { snapshotSetOf } from '../../../kubernetes/controllers/volumes/copy-marks.ts';
import { driverOf } from '../../../kubernetes/controllers/volumes/external-volumes.ts';
import { claimSpecOf } from '../../../kubernetes/controllers/volumes/find-volume.ts';
import { localClass } from '../../../kubernetes/controllers/volumes/local-class.ts';
import { withAnnotations } from '../../../kubernetes/controllers/volumes/local-state.ts';
import {
  awaitedNodesAnnotation,
  heldAnnotation,
  reboundAnnotation,
  restoreAnnotation,
  retainedAnnotation,
} from '../../../kubernetes/controllers/volumes/restore-marks.ts';
import { imageOrderObject } from '../images/image-order.ts';
import { isStaging } from '../replace/replacement.ts';
import { hasController, isManaged, isRetained } from '../volumes/plan-volumes.ts';
import { accessObject, orderObject } from './orders.ts';
import { findClass, sizeFor } from './plan-size.ts';

export interface SiteRestore {
  readonly manifest: Manifest;
  readonly repository: Repository;
  /** The name of the restoring machine. */
  readonly self: string;
  readonly expectedNodes: number;
  readonly newUid: () => string;
}

export interface StoredObjects {
  readonly claims: readonly ClaimObject[];
  readonly volumes: readonly VolumeObject[];
  readonly pods: readonly PodObject[];
  readonly nodes: readonly ApiObject[];
  readonly classes: readonly ApiObject[];
}

export function planSite({ claims, volumes, pods, nodes, classes }: StoredObjects, restore: SiteRestore) {
  const { manifest, repository, newUid } = restore;
  const removed: ApiObject[] = nodes.filter(({ metadata }) => metadata.name !== restore.self);
  const written = manifest.images.map((source) => imageOrderObject({ ...repository, source }));
  const awaited = Math.min(restore.expectedNodes, nodes.filter((node) => !isWitnessNode(node)).length);
  const waiting = awaited > 1 ? { [awaitedNodesAnnotation]: String(awaited) } : {};
  for (const claim of claims) {
    const { namespace = '', name = '', uid } = claim.metadata;
    const volume = volumes.find((one) => (one.spec?.claimRef?.uid ?? '') === uid && isManaged(one));
    const source = manifest.volumes.find((one) => one.uid === uid);
    const isEmpty = volume && manifest.leftOut.some((one) => one.uid === uid && one.kind === 'empty');
    // Other claims keep their volumes, which are reported as lost unless their machine returns.
    if (source === undefined && !isEmpty) continue;
    if (volume !== undefined) removed.push(volume);
    if (isStaging(claim) || (source === undefined && snapshotSetOf(claim) !== '')) {
      removed.push(claim);
      continue;
    }
    const id = newUid();
    const { storageClassName = '', resources } = claimSpecOf(claim);
    written.push(
      unboundClaim(claim, id, source ? { ...waiting, [restoreAnnotation]: id } : {}, {
        storageClassName: (findClass(classes, storageClassName) ?? localClass).metadata.name ?? '',
        size: sizeFor(resources?.requests?.storage ?? '0', source ?? { bytes: 0 }),
      }),
    );
    if (source === undefined) continue;
    written.push(
      orderObject({
        id,
        namespace,
        name,
        source: { ...source, isRetained: volume ? isRetained(volume) : source.isRetained },
        address: repository.address,
        mustStopPods: false,
        overwrites: 'nothing',
        problem: '',
      }),
    );
    if (repository.password !== '') written.push(accessObject(id, repository));
  }
  for (const pod of pods.filter((one) => one.spec?.nodeName)) {
    if (hasController(pod) || hasEnded(pod) || pod.metadata.deletionTimestamp !== undefined)
      removed.push(pod);
    else written.push(unscheduledPod(pod, newUid()));
  }
  return { removed, written };
}

/** Returns the changed volumes. The backup lacks their data, and the original cluster may still use them. */
export function holdOutsideVolumes(volumes: readonly VolumeObject[]): readonly ApiObject[] {
  return volumes
    .filter((volume) => driverOf(volume) !== '' || volume.spec?.nfs !== undefined)
    .map((volume) => ({
      ...withAnnotations(volume, {
        [heldAnnotation]: 'true',
        ...(!isRetained(volume) && { [retainedAnnotation]: 'true' }),
      }),
      spec: { ...volume.spec, persistentVolumeReclaimPolicy: 'Retain' },
    }));
}

/**
 * With a new UID, the claim gets a volume of another name. So files that have survived are not overwritten.
 */
export function unboundClaim(
  claim: ClaimObject,
  uid: string,
  marks: object,
  { storageClassName, size }: Pick<SavedVolume, 'storageClassName' | 'size'>,
): ApiObject {
  const kept = Object.entries(claim.metadata.annotations ?? {}).filter(
    ([key]) =>
      !/^(pv\.kubernetes\.io\/|trivet\/(restore|replacement))|\/(selected-node|storage-provisioner)$/.test(
        key,
      ),
  );
  // A claim that was deleted while a pod used it has been saved, and must not vanish before it is filled.
  const { deletionTimestamp, deletionGracePeriodSeconds, ...metadata } = claim.metadata;
  const { volumeName, selector, ...spec } = claim.spec ?? {};
  return {
    ...claim,
    metadata: {
      ...metadata,
      uid,
      annotations: { ...Object.fromEntries(kept), [reboundAnnotation]: 'restore', ...marks },
    },
    spec: { ...spec, storageClassName, resources: { requests: { storage: size } } },
    status: { phase: 'Pending' },
  };
}

function unscheduledPod(pod: PodObject, uid: string): ApiObject {
  const { nodeName, ephemeralContainers, ...spec } = pod.spec ?? {};
  const status = { phase: 'Pending', qosClass: pod.status?.qosClass ?? '' };
  return { ...pod, metadata: { ...pod.metadata, uid }, spec, status };
}
