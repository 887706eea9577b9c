/** Makes and changes the PersistentVolumes of files that a node has found on its disks. Pure. */

import type { ApiObject, VolumeObject } from '../../../kubernetes/api/objects/object-bytes.ts';
import { movedFromAnnotation } from '../../../kubernetes/api/objects/replication-annotation.ts';
import type { ObjectReference } from '../../../kubernetes/api/schemas/generated/types/api-core-v1.ts';
import {
  directoryFinalizer,
  localProvisioner,
  provisionerAnnotation,
} from '../../../kubernetes/controllers/volumes/local-class.ts';
import {
  dataAnnotation,
  limitAnnotation,
  withAnnotations,
} from '../../../kubernetes/controllers/volumes/local-state.ts';
import { recordOf, type VolumeRecord } from '../../../kubernetes/controllers/volumes/replicated-class.ts';
import type { VolumeFacts } from '../../../kubernetes/node/volumes/volume-labels.ts';
import { withNames } from '../../storage/arbiter.ts';
import { freeMinor, maxVolumes, newVolume, withRecord } from '../../storage/volume-object.ts';
import type { Entry } from './entries.ts';

/** Marks a volume that a node has reserved for its former claim, without an operator. */
export const offeredAnnotation = 'trivet.local/offered';
/** No claim has this UID, so a volume that names it is `Released`, and nothing binds it by accident. */
export const noClaim = '00000000-0000-0000-0000-000000000000';

/** The volume is reserved for the namespace and name of `facts.claim`. */
export function volumeOf(facts: VolumeFacts, node: string, record: VolumeRecord | null): ApiObject {
  const { name, accessModes, mountOptions } = facts;
  const spec = {
    accessModes,
    ...(mountOptions.length > 0 && { mountOptions }),
    claimRef: referenceTo(facts.claim ?? { namespace: 'kube-system', name }),
    persistentVolumeReclaimPolicy: facts.reclaimPolicy,
    storageClassName: facts.storageClass,
  };
  if (record !== null) return newVolume(name, spec, record);
  const annotations = {
    [provisionerAnnotation]: localProvisioner,
    [dataAnnotation]: 'present',
    [limitAnnotation]: facts.hasSizeLimit ? 'enforced' : 'none',
  };
  const local = { path: `/var/lib/trivet/pods/claims/${name}` };
  return {
    kind: 'PersistentVolume',
    apiVersion: 'v1',
    metadata: { name, annotations, finalizers: [directoryFinalizer] },
    spec: { ...spec, local, capacity: { storage: facts.capacity }, nodeAffinity: affinityTo(node) },
  };
}

/** The record has no origin, so the volume starts only when its copies were compared. */
export function recordOfCopy(
  { id, record, bytes }: NonNullable<Entry['copy']>,
  { node, mayBeBlank, volumes }: { node: string; mayBeBlank: boolean; volumes: readonly VolumeObject[] },
): VolumeRecord {
  const minor = freeMinor(
    new Set(volumes.map((volume) => recordOf(volume)?.minor)),
    record.minor / maxVolumes,
  );
  if (minor === undefined)
    throw new Error(`A cluster can have ${maxVolumes} replicated volumes: delete one.`);
  return {
    ...withNames(record, record.copies.find((copy) => copy.id === id)?.node ?? node, node),
    minor,
    origin: '',
    writer: null,
    retired: null,
    phase: mayBeBlank ? 'opened' : 'formatted',
    wantedBytes: bytes,
  };
}

export function withNode(volume: VolumeObject, from: string, to: string): ApiObject {
  const record = recordOf(volume);
  if (record !== null) return withRecord(volume, withNames(record, from, to));
  const moved = withSpec(volume, { nodeAffinity: affinityTo(to) });
  return withAnnotations(moved, { [movedFromAnnotation]: from, [dataAnnotation]: 'present' });
}

export function asReleased(volume: VolumeObject): ApiObject {
  const claimRef = { ...volume.spec?.claimRef, uid: noClaim };
  return withSpec(volume, { claimRef, persistentVolumeReclaimPolicy: 'Retain' });
}

export function withSpec(volume: VolumeObject, changes: object): ApiObject {
  return { ...volume, spec: { ...volume.spec, ...changes } };
}

export function referenceTo({ namespace, name }: { namespace: string; name: string }) {
  return { kind: 'PersistentVolumeClaim', apiVersion: 'v1', namespace, name } satisfies ObjectReference;
}

function affinityTo(node: string) {
  const expression = { key: 'kubernetes.io/hostname', operator: 'In', values: [node] };
  return { required: { nodeSelectorTerms: [{ matchExpressions: [expression] }] } };
}
