/** Finds the CSI volumes that the pods of each node need, and names their VolumeAttachments. Pure. */

import { createHash } from 'node:crypto';
import type { NodeObject, ObjectLike, PodObject, VolumeObject } from '../../api/objects/object-bytes.ts';
import type { VolumeAttachment } from '../../api/schemas/generated/types/api-storage-v1.ts';
import type { Informers } from '../../client/machinery/informers.ts';
import { hasEnded } from '../../client/machinery/pod-state.ts';
import { resources } from '../../client/object-ref.ts';
import { allowsManyNodes, driverOf, isExclusiveDisk } from '../volumes/external-volumes.ts';
import { claimOf } from '../volumes/find-volume.ts';
import { claimsOf } from '../volumes/plan-protection.ts';
import { isHeld } from '../volumes/restore-marks.ts';

/** A node sets this when it can mount attached volumes. */
export const managedAnnotation = 'volumes.kubernetes.io/controller-managed-attach-detach';

export type CsiObjects = { readonly [Kind in keyof CsiInformers]: Pick<CsiInformers[Kind], 'lister'> };
type CsiInformers = ReturnType<typeof csiInformers>;

export interface Demand {
  /** The name of the VolumeAttachment. */
  readonly name: string;
  readonly node: string;
  readonly volume: VolumeObject;
  readonly pods: readonly PodObject[];
}

export function csiInformers(informers: Informers) {
  return {
    pods: informers.of(resources.pods),
    nodes: informers.of(resources.nodes),
    claims: informers.of(resources.persistentVolumeClaims),
    volumes: informers.of(resources.persistentVolumes),
    drivers: informers.of(resources.csiDrivers),
    attachments: informers.of(resources.volumeAttachments),
  };
}

/** A pod that is being deleted still counts, because a node that is cut off keeps running it. */
export function demandsOf({ pods, claims, volumes }: Omit<CsiObjects, 'drivers'>): readonly Demand[] {
  const demands = new Map<string, Demand>();
  for (const pod of pods.lister.all()) {
    const node = pod.spec?.nodeName ?? '';
    if (node === '' || hasEnded(pod) || pod.metadata.deletionGracePeriodSeconds === 0) continue;
    for (const claimName of new Set(claimsOf(pod))) {
      const claim = claims.lister.get(pod.metadata.namespace ?? '', claimName);
      const volume = volumes.lister.byKey(claim?.spec?.volumeName ?? '');
      // A claim can name any volume, so the volume must name the claim too.
      if (volume === null || driverOf(volume) === '' || claimOf(volume)?.uid !== claim?.metadata.uid)
        continue;
      // Attaching could take the disk from a machine of the original site.
      if (isHeld(volume)) continue;
      const name = attachmentName(uniqueNameOf(volume), node);
      demands.set(name, { name, node, volume, pods: [...(demands.get(name)?.pods ?? []), pod] });
    }
  }
  return [...demands.values()];
}

/** An attached disk may name no file system. Its node lists it, unlike a share without attachments. */
export function isDriverDisk(volume: VolumeObject | null, node: NodeObject | null): boolean {
  if (volume === null || allowsManyNodes(volume)) return false;
  return isExclusiveDisk(volume) || (node?.status?.volumesInUse ?? []).includes(uniqueNameOf(volume));
}

/** The volume's name in the status of a Node. Several PersistentVolumes can share it. */
export function uniqueNameOf(volume: VolumeObject): string {
  return volumeNameOf({ driver: driverOf(volume), handle: volume.spec?.csi?.volumeHandle ?? '' });
}

/** Returns the name of a volume in a Node's `volumesInUse`. */
export function volumeNameOf({
  driver,
  handle,
}: {
  readonly driver: string;
  readonly handle: string;
}): string {
  return `kubernetes.io/csi/${driver}^${handle}`;
}

export function attachmentName(uniqueName: string, node: string): string {
  const [, driver, handle] = /^kubernetes\.io\/csi\/([^^]*)\^(.*)$/s.exec(uniqueName) ?? [];
  return `csi-${createHash('sha256').update(`${handle}${driver}${node}`).digest('hex')}`;
}

/** A driver without a CSIDriver object needs attachments. */
export function needsAttachment({ drivers }: CsiObjects, driver: string): boolean {
  return drivers.lister.byKey(driver)?.spec.attachRequired !== false;
}

export function isAttached(attachment: ObjectLike<VolumeAttachment> | null): boolean {
  return attachment?.status?.attached === true;
}
