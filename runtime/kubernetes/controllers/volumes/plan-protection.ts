/**
 * Delays the deletion of claims and volumes that are in use: a claim waits for its pods, a volume for its
 * claim. An admission plugin adds a finalizer to every new claim and volume. This controller adds the
 * finalizer if it is missing. It removes the finalizer from a deleted object that is no longer in use.
 * (pkg/controller/volume/pvcprotection, pvprotection) Pure.
 */
import type { ApiObject, PodObject, VolumeObject } from '../../api/objects/object-bytes.ts';
import { isDeleted } from '../../api/objects/object-state.ts';
import type { Volume } from '../../api/schemas/generated/types/api-core-v1.ts';
import { attributesClassesOf } from '../../apiserver/kinds/core/volumes/attributes-class.ts';
import { isControlledBy } from '../../client/machinery/ownership.ts';
import { type ResourceName, resources } from '../../client/object-ref.ts';
import type { Write } from '../../client/writes.ts';
import { waitsFor } from '../garbage/owner-graph.ts';

const claimFinalizer = 'kubernetes.io/pvc-protection';
const volumeFinalizer = 'kubernetes.io/pv-protection';

export interface ObservedClaim {
  /** null if it was deleted */
  readonly claim: ApiObject | null;
  /** The pods in the claim's namespace. They are read only if the claim is being deleted. */
  readonly pods: readonly PodObject[];
}

export function planClaim({ claim, pods }: ObservedClaim): readonly Write[] {
  if (claim === null) return [];
  return planFinalizer(claim, {
    of: resources.persistentVolumeClaims,
    finalizer: claimFinalizer,
    isUsed: () => pods.some((pod) => usesClaim(pod, claim)),
  });
}

/** @param volume null if it was deleted */
export function planVolume(volume: VolumeObject | null): readonly Write[] {
  if (volume === null) return [];
  return planFinalizer(volume, {
    of: resources.persistentVolumes,
    finalizer: volumeFinalizer,
    isUsed: () => volume.status?.phase === 'Bound',
  });
}

/** @param users the claims and volumes of the cluster */
export function planAttributesClass(object: ApiObject | null, users: readonly ApiObject[]): readonly Write[] {
  if (object === null) return [];
  return planFinalizer(object, {
    of: resources.volumeAttributesClasses,
    finalizer: 'kubernetes.io/vac-protection',
    isUsed: () => users.flatMap(attributesClassesOf).includes(object.metadata.name ?? ''),
  });
}

/** Whether the claim is being deleted and still has the finalizer of this controller. */
export function claimWaits(claim: ApiObject): boolean {
  return waitsFor(claim, claimFinalizer);
}

/** Names of the claims, in the pod's namespace, that the pod uses or will use. */
export function claimsOf(pod: PodObject): readonly string[] {
  return volumesOf(pod).flatMap(({ name, persistentVolumeClaim, ephemeral }) => [
    ...(persistentVolumeClaim ? [persistentVolumeClaim.claimName ?? ''] : []),
    ...(ephemeral ? [`${pod.metadata.name}-${name}`] : []),
  ]);
}

interface Protected {
  readonly of: ResourceName;
  readonly finalizer: string;
  readonly isUsed: () => boolean;
}

export function planFinalizer(object: ApiObject, { of, finalizer, isUsed }: Protected): readonly Write[] {
  const { finalizers = [] } = object.metadata;
  const isProtected = finalizers.includes(finalizer);
  if (isDeleted(object) !== isProtected || (isProtected && isUsed())) return [];
  // Remove the finalizer if the object is being deleted. In the only other case, the finalizer is missing, so
  // add it.
  const others = finalizers.filter((one) => one !== finalizer);
  const next = isDeleted(object) ? others : [...others, finalizer];
  const metadata = { ...object.metadata, finalizers: next };
  return [{ kind: 'update', of, object: { ...object, metadata } }];
}

/**
 * Whether the pod uses the claim. A pod that is not scheduled does not use it, because a kubelet starts no
 * pod whose claim is being deleted.
 */
function usesClaim(pod: PodObject, claim: ApiObject): boolean {
  if (!pod.spec?.nodeName) return false;
  const { name } = claim.metadata;
  return volumesOf(pod).some(
    ({ name: volume, persistentVolumeClaim, ephemeral }) =>
      persistentVolumeClaim?.claimName === name ||
      (ephemeral !== undefined &&
        ephemeral !== null &&
        `${pod.metadata.name}-${volume}` === name &&
        !hasEnded(pod) &&
        isControlledBy(claim, pod)),
  );
}

/** Whether the pod has ended on its node, and only finalizers delay its deletion. */
function hasEnded({ metadata }: ApiObject): boolean {
  return metadata.deletionTimestamp !== undefined && metadata.deletionGracePeriodSeconds === 0;
}

function volumesOf(pod: PodObject): readonly Volume[] {
  return pod.spec?.volumes ?? [];
}
