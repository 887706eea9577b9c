/** Grows a local volume with its claim, and marks it as lost when its node is removed. Pure. */

import { growsByItself } from '../../api/objects/class-marks.ts';
import type { ApiObject } from '../../api/objects/object-bytes.ts';
import { annotationOf, isDeleted } from '../../api/objects/object-state.ts';
import type { EventText } from '../../client/machinery/record-events.ts';
import { bytesOf, claimSpecOf, volumeSpecOf } from './find-volume.ts';
import { directoryFinalizer, localClass, provisionerAnnotation } from './local-class.ts';
import {
  dataAnnotation,
  enforceAnnotation,
  explainLoss,
  isLocalVolume,
  isLost,
  limitAnnotation,
  nodeOfVolume,
  withAnnotations,
  withoutDirectoryFinalizer,
} from './local-state.ts';

export interface ObservedLocalVolume {
  readonly volume: ApiObject;
  readonly claim: ApiObject | null;
  readonly hasNode: boolean;
}

/** Returns the changed volume, or null if it is right. */
export function planLocalVolume({ volume, claim, hasNode }: ObservedLocalVolume): ApiObject | null {
  if (!isLocalVolume(volume)) return null;
  if (!hasNode && nodeOfVolume(volume) !== '' && !isLost(volume))
    return withAnnotations(volume, { [dataAnnotation]: 'lost' });
  const awaitsNode = isDeleted(volume) && (volume.metadata.finalizers ?? []).includes(directoryFinalizer);
  if (awaitsNode && isLost(volume)) return withoutDirectoryFinalizer(volume);
  if (claim === null) return null;
  const wish = annotationOf(claim, enforceAnnotation);
  if (wish !== annotationOf(volume, enforceAnnotation))
    return withAnnotations(volume, { [enforceAnnotation]: wish });
  const storage = largerRequest(volume, claim);
  return storage === null ? null : { ...volume, spec: { ...volumeSpecOf(volume), capacity: { storage } } };
}

/** Returns what the owner of the claim must know. */
export function explainLocalVolume(volume: ApiObject, claim: ApiObject): EventText | null {
  const warning = (reason: string, message: string) => ({ type: 'Warning', reason, message }) as const;
  if (isLost(volume)) return warning('ClaimLost', explainLoss(volume));
  const isUsersOwn = annotationOf(volume, provisionerAnnotation) === '';
  if (
    isUsersOwn &&
    volumeSpecOf(volume).storageClassName === localClass.metadata.name &&
    largerRequest(volume, claim)
  )
    return warning(
      'VolumeResizeFailed',
      `Trivet has not created the volume ${volume.metadata.name}: raise its spec.capacity yourself.`,
    );
  const wish = annotationOf(claim, enforceAnnotation);
  if (!['', 'true', 'false'].includes(wish))
    return warning('InvalidAnnotation', `The annotation ${enforceAnnotation} must be "true" or "false".`);
  if (wish !== '' && !isLocalVolume(volume) && !growsByItself(claim))
    return warning(
      'InvalidAnnotation',
      `The annotation ${enforceAnnotation} affects only volumes that the class "local" has created.`,
    );
  if (annotationOf(volume, limitAnnotation) !== 'unsupported') return null;
  return {
    type: wish === 'true' ? 'Warning' : 'Normal',
    reason: 'SizeNotEnforced',
    message: `The size is not enforced, because the file system of the node ${nodeOfVolume(volume)} had no project quotas. On a Trivet image, set node.addQuotas, restart it, and annotate the PVC with ${enforceAnnotation}=true.`,
  };
}

function largerRequest(volume: ApiObject, claim: ApiObject): string | null {
  const wanted = claimSpecOf(claim).resources?.requests?.storage;
  return wanted && bytesOf(wanted) > bytesOf(volumeSpecOf(volume).capacity?.storage) ? wanted : null;
}
