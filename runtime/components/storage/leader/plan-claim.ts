/** Makes the PersistentVolume for a claim of a replicated class, or says why there is none. Pure. */
import type { ApiObject } from '../../../kubernetes/api/objects/object-bytes.ts';
import type { StorageClass } from '../../../kubernetes/api/schemas/generated/types/api-storage-v1.ts';
import { keyOf } from '../../../kubernetes/client/object-ref.ts';
import { cloneSourceOf } from '../../../kubernetes/controllers/volumes/copy-marks.ts';
import { selectedNodeAnnotation } from '../../../kubernetes/controllers/volumes/external-volumes.ts';
import { claimSpecOf } from '../../../kubernetes/controllers/volumes/find-volume.ts';
import { recordOf } from '../../../kubernetes/controllers/volumes/replicated-class.ts';
import { replacesAnnotation } from '../../../kubernetes/controllers/volumes/restore-marks.ts';
import { bytesOf } from '../../../kubernetes/node/container/resources.ts';
import { newCopy } from '../arbiter.ts';
import { freeMinor, maxVolumes, mebibyte, newVolume, sizeText } from '../volume-object.ts';
import { chooseMachine, hasRoom } from './placement.ts';
import type { StorageView } from './site.ts';

export interface ObservedClaim {
  readonly claim: ApiObject;
  readonly storageClass: StorageClass;
  readonly site: StorageView;
  readonly clusterId: string;
  readonly random: number;
}

/** A smaller file system would be mostly journal. */
const minBytes = 32 * mebibyte;

export function requestedBytesOf(claim: ApiObject): number {
  const bytes = bytesOf(claimSpecOf(claim).resources?.requests?.storage);
  return Math.max(minBytes, Math.ceil(bytes / mebibyte) * mebibyte);
}

export function volumeNameOf({ metadata }: ApiObject): string {
  return `pvc-${metadata.uid}`;
}

/** Returns why the claim can never get a volume, and what to change; otherwise null. */
export function whyRefused(
  claim: ApiObject,
  { parameters = {}, allowedTopologies = [] }: StorageClass,
): string | null {
  const { volumeMode, selector, dataSource, dataSourceRef } = claimSpecOf(claim);
  const [parameter] = Object.keys(parameters);
  if (volumeMode === 'Block') return 'A replicated volume has a file system: remove spec.volumeMode.';
  if (selector) return 'A new volume has no labels: remove spec.selector.';
  if ((dataSource || dataSourceRef) && cloneSourceOf(claim) === '')
    return 'A replicated volume can only be a copy of a PersistentVolumeClaim: change or remove spec.dataSource.';
  if (parameter) return `Replicated volumes have no parameters: remove "${parameter}" from the StorageClass.`;
  if (allowedTopologies.length > 0)
    return 'Copies follow the node selector of their pod: remove allowedTopologies from the StorageClass.';
  return null;
}

/** Returns the volume, or a sentence. */
export function planClaim({
  claim,
  storageClass,
  site,
  clusterId,
  random,
}: ObservedClaim): ApiObject | string {
  const bytes = requestedBytesOf(claim);
  const machines = site.machinesFor(claim.metadata.annotations?.[replacesAnnotation] || keyOf(claim));
  const selected = claim.metadata.annotations?.[selectedNodeAnnotation] ?? '';
  const first =
    machines.find((one) => one.name === selected && !one.isLeaving && hasRoom(one, bytes)) ??
    chooseMachine(machines, { bytes });
  if (first === undefined) {
    const offers = machines.flatMap(({ isOnline, freeBytes }) => (isOnline ? (freeBytes ?? []) : []));
    if (offers.length === 0) return 'No machine can keep a copy: "trivet addons" says why.';
    return `No machine has room for ${sizeText(bytes)}: ask for at most ${sizeText(Math.max(0, ...offers))}, or add a disk.`;
  }
  const minor = freeMinor(new Set(site.volumes.map((volume) => recordOf(volume)?.minor)), random);
  if (minor === undefined) return `A cluster can have ${maxVolumes} replicated volumes: delete one.`;
  const second = chooseMachine(machines, { bytes, beside: first.name });
  const { namespace, name, uid } = claim.metadata;
  const { accessModes, storageClassName } = claimSpecOf(claim);
  const spec = {
    accessModes,
    storageClassName,
    claimRef: { kind: 'PersistentVolumeClaim', apiVersion: 'v1', namespace, name, uid },
    persistentVolumeReclaimPolicy: storageClass.reclaimPolicy ?? 'Delete',
    ...(storageClass.mountOptions && { mountOptions: storageClass.mountOptions }),
  };
  return newVolume(volumeNameOf(claim), spec, {
    revision: 0,
    origin: clusterId,
    minor,
    generation: 0,
    copies: [newCopy(1, first.name), ...(second ? [newCopy(2, second.name)] : [])],
    retired: null,
    writer: null,
    isRecalled: false,
    phase: 'blank',
    wantedBytes: bytes,
    fileSystemBytes: bytes,
  });
}
