/** Recognizes the classes and volumes of CSI drivers and other provisioners that users install. Pure. */
import type { ApiObject } from '../../api/objects/object-bytes.ts';
import { stringAt, stringsAt } from '../../api/objects/read-path.ts';

/** On a claim: the node for which to make the volume. A provisioner removes it to ask for another node. */
export const selectedNodeAnnotation = 'volume.kubernetes.io/selected-node';
/** On a claim: the provisioner that has been asked for a volume. */
export const askedAnnotation = 'volume.kubernetes.io/storage-provisioner';

export function selectedNodeOf(claim: ApiObject | null): string {
  return stringAt(claim, 'metadata', 'annotations', selectedNodeAnnotation);
}

export function isExternal(provisioner: string): boolean {
  return !/^$|^(trivet\.local|kubernetes\.io)\//.test(provisioner);
}

/** Returns '' unless the claim waits for an external provisioner. */
export function awaitedProvisionerOf(claim: ApiObject | null): string {
  const provisioner = stringAt(claim, 'metadata', 'annotations', askedAnnotation);
  return isExternal(provisioner) && stringAt(claim, 'spec', 'volumeName') === '' ? provisioner : '';
}

/** Returns '' unless the volume belongs to a CSI driver. */
export function driverOf(volume: ApiObject | null): string {
  return stringAt(volume, 'spec', 'csi', 'driver');
}

/** Whether the volume or claim has ReadWriteMany or ReadOnlyMany. */
export function allowsManyNodes(object: ApiObject | null): boolean {
  return stringsAt(object, 'spec', 'accessModes').some((mode) => mode.endsWith('Many'));
}

/** Whether the volume is a driver's disk, which a second machine would corrupt. A network share is not. */
export function isExclusiveDisk(volume: ApiObject | null): boolean {
  const isDisk =
    stringAt(volume, 'spec', 'volumeMode') === 'Block' ||
    /^(ext\d|xfs|btrfs|f2fs|ntfs|vfat|exfat)$/i.test(stringAt(volume, 'spec', 'csi', 'fsType'));
  return driverOf(volume) !== '' && isDisk && !allowsManyNodes(volume);
}
