/** Recognizes the classes and volumes of CSI drivers and other provisioners that users install. Pure. */
import type { ClaimObject, ObjectLike, VolumeObject } from '../../api/objects/object-bytes.ts';
import type {
  PersistentVolume,
  PersistentVolumeClaim,
} from '../../api/schemas/generated/types/api-core-v1.ts';

/** On a claim: the node for which to make the volume. A provisioner removes it to ask for another node. */
export const selectedNodeAnnotation = 'volume.kubernetes.io/selected-node';
/** On a claim: the provisioner that has been asked for a volume. */
export const askedAnnotation = 'volume.kubernetes.io/storage-provisioner';

export function selectedNodeOf(claim: ClaimObject | null): string {
  return claim?.metadata.annotations?.[selectedNodeAnnotation] ?? '';
}

export function isExternal(provisioner: string): boolean {
  return !/^$|^(trivet\.local|kubernetes\.io)\//.test(provisioner);
}

/** Returns '' unless the claim waits for an external provisioner. */
export function awaitedProvisionerOf(claim: ClaimObject | null): string {
  const provisioner = claim?.metadata.annotations?.[askedAnnotation] ?? '';
  return isExternal(provisioner) && !claim?.spec?.volumeName ? provisioner : '';
}

/** Returns '' unless the volume belongs to a CSI driver. */
export function driverOf(volume: VolumeObject | null): string {
  return volume?.spec?.csi?.driver ?? '';
}

/** Whether the volume or claim has ReadWriteMany or ReadOnlyMany. */
export function allowsManyNodes(
  object: ObjectLike<PersistentVolume | PersistentVolumeClaim> | null,
): boolean {
  return (object?.spec?.accessModes ?? []).some((mode) => mode.endsWith('Many'));
}

/** Whether the volume is a driver's disk, which a second machine would corrupt. A network share is not. */
export function isExclusiveDisk(volume: VolumeObject | null): boolean {
  const isDisk =
    volume?.spec?.volumeMode === 'Block' ||
    /^(ext\d|xfs|btrfs|f2fs|ntfs|vfat|exfat)$/i.test(volume?.spec?.csi?.fsType ?? '');
  return driverOf(volume) !== '' && isDisk && !allowsManyNodes(volume);
}
