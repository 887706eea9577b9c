/**
 * Finds the volumes that a claim can get. The binding controller and the scheduler must agree on these
 * volumes. (k8s.io/component-helpers/storage/volume) Pure.
 */
import type { ApiObject, ClaimObject, ObjectLike, VolumeObject } from '../../api/objects/object-bytes.ts';
import { isDeleted } from '../../api/objects/object-state.ts';
import { roundUpToWhole } from '../../api/quantities.ts';
import type {
  ObjectReference,
  PersistentVolume,
  PersistentVolumeClaimSpec,
  PersistentVolumeSpec,
} from '../../api/schemas/generated/types/api-core-v1.ts';
import type { StorageClass } from '../../api/schemas/generated/types/api-storage-v1.ts';
import { selects } from '../../apiserver/kinds/meta/selection.ts';
import { type LabelledNode, matchTerm } from '../workloads/node-terms.ts';
import { awaitsCopy } from './copy-marks.ts';
import { replacementIdOf, restoreIdOf } from './restore-marks.ts';

/** A class with this provisioner has only the volumes that users create. */
export const noProvisioner = 'kubernetes.io/no-provisioner';

/** Returns the volume that is reserved for the claim, or else the free volumes that fit, smallest first. */
export function volumesFor(claim: ApiObject, volumes: readonly VolumeObject[]): readonly ApiObject[] {
  const { namespace, name, uid } = claim.metadata;
  // A restore would overwrite the files of an existing volume.
  if (restoreIdOf(claim) || replacementIdOf(claim)) return volumes.filter((one) => claimOf(one)?.uid === uid);
  const spec = claimSpecOf(claim);
  const named = volumes.find((volume) => {
    const owner = claimOf(volume);
    return (
      owner !== null && (owner.uid || uid) === uid && owner.namespace === namespace && owner.name === name
    );
  });
  if (named !== undefined) return [named];
  if (awaitsCopy(claim) && spec.storageClassName) return [];
  const wanted = bytesOf(spec.resources?.requests?.storage);
  return volumes
    .filter((volume) => {
      const { accessModes, capacity, storageClassName, volumeMode, claimRef } = volumeSpecOf(volume);
      return (
        !claimRef &&
        !isDeleted(volume) &&
        (storageClassName ?? '') === (spec.storageClassName ?? '') &&
        (volumeSpecOf(volume).volumeAttributesClassName ?? '') === (spec.volumeAttributesClassName ?? '') &&
        (volumeMode ?? 'Filesystem') === (spec.volumeMode ?? 'Filesystem') &&
        (spec.accessModes ?? []).every((mode) => (accessModes ?? []).includes(mode)) &&
        (!spec.selector || selects(spec.selector, volume.metadata.labels) === true) &&
        bytesOf(capacity?.storage) >= wanted
      );
    })
    .toSorted(
      (a, b) => bytesOf(volumeSpecOf(a).capacity?.storage) - bytesOf(volumeSpecOf(b).capacity?.storage),
    );
}

/** Whether pods on this node can use the volume. */
export function reaches(node: LabelledNode, volume: VolumeObject): boolean {
  const terms = volumeSpecOf(volume).nodeAffinity?.required?.nodeSelectorTerms;
  return !terms || terms.some((term) => matchTerm(term)(node));
}

/** Whether the claims of this class get their volumes only when a pod that uses them has a node. */
export function waitsForPod(storageClass: ObjectLike<StorageClass> | null): boolean {
  return storageClass?.volumeBindingMode === 'WaitForFirstConsumer';
}

export interface Holder {
  /**
   * `bound`: the claim has the volume's files. `released`: it had them once, and a claim of this name has
   * other files now. `reserved`: it will get them.
   */
  readonly state: 'bound' | 'released' | 'reserved';
  readonly namespace: string;
  readonly name: string;
}

/** Says whose volume this is now. Never take a volume for a claim only because `claimRef` has its name. */
export function holderOf(volume: VolumeObject | PersistentVolume | null): Holder | null {
  const { namespace = '', name, uid } = volume?.spec?.claimRef ?? {};
  if (!name) return null;
  const isReleased = ['Released', 'Failed'].includes(volume?.status?.phase ?? '');
  return { state: isReleased ? 'released' : uid ? 'bound' : 'reserved', namespace, name };
}

/** A claim can name any volume, also one of another namespace. So the volume must name the claim too. */
export function isVolumeOf(claim: ApiObject, volume: VolumeObject): boolean {
  return (
    claimSpecOf(claim).volumeName === volume.metadata.name && claimOf(volume)?.uid === claim.metadata.uid
  );
}

/** The reference as it is stored, for the code that binds. Advice needs `holderOf`. */
export function claimOf(volume: VolumeObject): ObjectReference | null {
  return volumeSpecOf(volume).claimRef ?? null;
}

export function claimSpecOf(claim: ClaimObject | null): PersistentVolumeClaimSpec {
  return claim?.spec ?? {};
}

export function volumeSpecOf(volume: VolumeObject): PersistentVolumeSpec {
  return volume.spec ?? {};
}

export function bytesOf(quantity: string | undefined): number {
  return quantity === undefined ? 0 : Number(roundUpToWhole(quantity));
}
