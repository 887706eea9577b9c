/** The objects of a replacement: the temporary claim, and the one write that switches the volumes. Pure. */

import type { ApiObject, ClaimObject, VolumeObject } from '../../../kubernetes/api/objects/object-bytes.ts';
import { annotationOf } from '../../../kubernetes/api/objects/object-state.ts';
import { keyOf } from '../../../kubernetes/client/object-ref.ts';
import {
  isHandover,
  leftoverMark,
  snapshotTimeAnnotation,
} from '../../../kubernetes/controllers/volumes/copy-marks.ts';
import { selectedNodeAnnotation } from '../../../kubernetes/controllers/volumes/external-volumes.ts';
import { bytesOf, claimSpecOf, volumeSpecOf } from '../../../kubernetes/controllers/volumes/find-volume.ts';
import {
  dataAnnotation,
  enforceAnnotation,
  withAnnotations,
} from '../../../kubernetes/controllers/volumes/local-state.ts';
import { recordOf } from '../../../kubernetes/controllers/volumes/replicated-class.ts';
import {
  reboundAnnotation,
  replacementAnnotation,
  replacesAnnotation,
} from '../../../kubernetes/controllers/volumes/restore-marks.ts';
import type { Replacement } from './replacement.ts';
import { filledAnnotation, stagingRef } from './replacement.ts';

export interface BoundClaim {
  readonly claim: ClaimObject;
  readonly volume: VolumeObject;
}

export function stagingClaim({ id, kind, items }: Replacement, index: number, claim: ClaimObject): ApiObject {
  const { storageClass, size, node, hasLimit, from } = items[index]!;
  const { namespace, name } = stagingRef(id, index);
  // A snapshot must be on nodes that the pods of its source can use.
  const placedLike = kind === 'snapshot' ? `${claim.metadata.namespace}/${from}` : keyOf(claim);
  const annotations = {
    [replacementAnnotation]: id,
    [replacesAnnotation]: placedLike,
    [selectedNodeAnnotation]: node,
    'trivet/backup': 'false',
    ...(!hasLimit && { [enforceAnnotation]: 'false' }),
  };
  const { accessModes } = claimSpecOf(claim);
  const spec = { accessModes, storageClassName: storageClass, resources: { requests: { storage: size } } };
  return {
    kind: 'PersistentVolumeClaim',
    apiVersion: 'v1',
    metadata: { namespace, name, annotations },
    spec,
  };
}

/** Returns why the new volume cannot take over yet; otherwise null. */
export function whyNotReady(old: ApiObject | null, { claim, volume }: BoundClaim): string | null {
  if (annotationOf(claim, filledAnnotation) === '' || volume.metadata.deletionTimestamp !== undefined)
    return 'The new volume was changed by somebody else.';
  const current = (one: ApiObject | null) =>
    recordOf(one)?.copies.filter(({ state }) => state === 'current').length ?? 1;
  if (recordOf(volume) !== null)
    return current(volume) >= Math.max(1, current(old))
      ? null
      : 'The new volume lacks a current copy: see "trivet volumes".';
  return annotationOf(volume, dataAnnotation) === 'present'
    ? null
    : 'The node has not reported the new volume.';
}

/**
 * The claim keeps its name and its UID. The old volume then names a claim that does not exist, so its own
 * policy releases it: to the trash, or retained. A revert retains it, because it has the newer data,
 * unless that data is disposable.
 */
export function planSwitch(
  { id, kind }: Pick<Replacement, 'id' | 'kind'>,
  old: BoundClaim,
  next: BoundClaim,
  isDisposable = false,
): readonly ApiObject[] {
  const {
    claimRef,
    persistentVolumeReclaimPolicy,
    mountOptions,
    storageClassName: oldClass,
  } = volumeSpecOf(old.volume);
  const { storageClassName, capacity } = volumeSpecOf(next.volume);
  const [{ selector, ...spec }, staged] = [claimSpecOf(old.claim), claimSpecOf(next.claim)];
  const hasGrown = bytesOf(staged.resources?.requests?.storage) > bytesOf(spec.resources?.requests?.storage);
  const claim = withAnnotations(old.claim, {
    [reboundAnnotation]: annotationOf(old.claim, reboundAnnotation) === 'restore' ? 'restore' : kind,
    [selectedNodeAnnotation]: '',
  });
  const kept = {
    claimRef,
    persistentVolumeReclaimPolicy,
    ...(oldClass === storageClassName && mountOptions && { mountOptions }),
  };
  const released = {
    claimRef: { ...claimRef, uid: id },
    ...(kind === 'revert' && !isDisposable && { persistentVolumeReclaimPolicy: 'Retain' }),
  };
  return [
    {
      ...claim,
      spec: {
        ...spec,
        storageClassName,
        volumeName: next.volume.metadata.name,
        resources: (hasGrown ? staged : spec).resources,
      },
      status: { ...old.claim.status, phase: 'Bound', capacity },
    },
    { ...next.volume, spec: { ...volumeSpecOf(next.volume), ...kept } },
    {
      ...(isDisposable ? withAnnotations(old.volume, leftoverMark('unserved', id)) : old.volume),
      spec: { ...volumeSpecOf(old.volume), ...released },
      status: { ...old.volume.status, phase: 'Released' },
    },
  ];
}

/**
 * Binds a snapshot or clone to its filled volume.
 * @param policy the reclaim policy of its class
 */
export function planFirstVolume(
  { kind, items }: Replacement,
  index: number,
  waiting: ApiObject,
  next: BoundClaim,
  policy: string,
): readonly ApiObject[] {
  const { namespace, name, uid } = waiting.metadata;
  const { accessModes, capacity } = volumeSpecOf(next.volume);
  const claim = withAnnotations(waiting, {
    'pv.kubernetes.io/bind-completed': 'yes',
    'pv.kubernetes.io/bound-by-controller': 'yes',
    [reboundAnnotation]: kind,
    [selectedNodeAnnotation]: '',
    ...(kind === 'snapshot' &&
      !isHandover(waiting) && { [snapshotTimeAnnotation]: items[index]?.source?.copiedAt ?? '' }),
  });
  const { resources } = claimSpecOf(next.claim);
  const owned = {
    claimRef: { kind: 'PersistentVolumeClaim', apiVersion: 'v1', namespace, name, uid },
    persistentVolumeReclaimPolicy: kind === 'snapshot' ? 'Delete' : policy,
  };
  return [
    {
      ...claim,
      spec: { ...claimSpecOf(claim), volumeName: next.volume.metadata.name, resources },
      status: { phase: 'Bound', accessModes, capacity },
    },
    {
      ...(isHandover(waiting) ? withAnnotations(next.volume, leftoverMark('copy', uid)) : next.volume),
      spec: { ...volumeSpecOf(next.volume), ...owned },
    },
  ];
}
