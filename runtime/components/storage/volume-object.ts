/** Puts a record into its PersistentVolume. Pure. */

import type { ApiObject, VolumeObject } from '../../kubernetes/api/objects/object-bytes.ts';
import { canonicalQuantity } from '../../kubernetes/api/schemas/quantity.ts';
import { entryFor } from '../../kubernetes/client/object-records.ts';
import { holderOf } from '../../kubernetes/controllers/volumes/find-volume.ts';
import { provisionerAnnotation } from '../../kubernetes/controllers/volumes/local-class.ts';
import {
  recordOf,
  replicatedProvisioner,
  replicationRecord,
  type VolumeRecord,
} from '../../kubernetes/controllers/volumes/replicated-class.ts';
import { usableCopies } from './arbiter.ts';

export const mebibyte = 2 ** 20;
/** Each volume has a port, from this one on. */
export const firstPort = 23_100;
export const maxVolumes = 500;

export function originOf(clusterId: string, { metadata }: ApiObject): string {
  return `${clusterId}/${metadata.uid}`;
}

/**
 * Returns `NAMESPACE/PVC`, or the volume's own name if it has no claim. A released volume gets a title that
 * commands accept too, because the name of its former claim would lead them to another volume.
 */
export function titleOf(volume: VolumeObject): string {
  const [holder, { name = '' }] = [holderOf(volume), volume.metadata];
  if (holder === null) return name;
  return holder.state === 'released' ? `persistentvolume/${name}` : `${holder.namespace}/${holder.name}`;
}

export function sizeText(bytes: number): string {
  return canonicalQuantity(`${Math.floor(bytes / mebibyte)}Mi`) ?? '0';
}

/** The node affinity changes in the same write, so the scheduler always knows where the data is. */
export function withRecord(volume: VolumeObject, next: VolumeRecord): ApiObject {
  const record = { ...next, revision: (recordOf(volume)?.revision ?? 0) + 1 };
  const usable = usableCopies(record);
  const values = (usable.length > 0 ? usable : record.copies).map(({ node }) => node);
  const expression = { key: 'kubernetes.io/hostname', operator: 'In', values };
  const annotations = {
    ...volume.metadata.annotations,
    ...entryFor(replicationRecord, record),
  };
  return {
    ...volume,
    metadata: { ...volume.metadata, annotations },
    spec: {
      ...volume.spec,
      capacity: { storage: sizeText(record.fileSystemBytes) },
      nodeAffinity: { required: { nodeSelectorTerms: [{ matchExpressions: [expression] }] } },
    },
  };
}

export function newVolume(name: string, spec: object, record: VolumeRecord): ApiObject {
  const metadata = { name, annotations: { [provisionerAnnotation]: replicatedProvisioner } };
  // The API requires a path. The node itself knows where it mounts the volume.
  const local = { path: `/var/lib/trivet/pods/replicated/${name}/data` };
  return withRecord(
    { kind: 'PersistentVolume', apiVersion: 'v1', metadata, spec: { ...spec, local } },
    record,
  );
}

/** Chooses at random, so that the number of a deleted volume is rarely used again soon. */
export function freeMinor(taken: ReadonlySet<number | undefined>, random: number): number | undefined {
  const free = Array.from({ length: maxVolumes }, (_, minor) => minor).filter((minor) => !taken.has(minor));
  return free[Math.floor(random * free.length)];
}
