/**
 * Binds claims to volumes: to an existing volume that fits, or to a new local one. If a claim's class has an
 * external provisioner, asks that provisioner to create the volume.
 * (pkg/controller/volume/persistentvolume) Pure.
 */

import { awaitsClass } from '../../api/objects/class-marks.ts';
import type { ApiObject, ClaimObject, ObjectLike, VolumeObject } from '../../api/objects/object-bytes.ts';
import { annotationOf, isDeleted } from '../../api/objects/object-state.ts';
import type { ObjectReference } from '../../api/schemas/generated/types/api-core-v1.ts';
import type { StorageClass } from '../../api/schemas/generated/types/api-storage-v1.ts';
import { resources } from '../../client/object-ref.ts';
import { removalOf, statusUpdate, type Write } from '../../client/writes.ts';
import type { LabelledNode } from '../workloads/node-terms.ts';
import { awaitsCopy } from './copy-marks.ts';
import { askedAnnotation, driverOf, selectedNodeAnnotation } from './external-volumes.ts';
import {
  claimOf,
  claimSpecOf,
  noProvisioner,
  reaches,
  volumeSpecOf,
  volumesFor,
  waitsForPod,
} from './find-volume.ts';
import { directoryFinalizer, localProvisioner, provisionerAnnotation } from './local-class.ts';
import { dataAnnotation, enforceAnnotation, isLost } from './local-state.ts';
import { replicatedProvisioner } from './replicated-class.ts';
import { reboundAnnotation } from './restore-marks.ts';

export interface ObservedBinding {
  /** null if it was deleted */
  readonly claim: ClaimObject | null;
  readonly volumes: readonly VolumeObject[];
  /** null if it does not exist */
  readonly storageClass: ObjectLike<StorageClass> | null;
  /** Set if the claim has no class because it is older than the default class, as on a first boot. */
  readonly defaultClass?: string | null;
  /** The node of a pod that uses the claim, or the one that the claim selects; null while there is none. */
  readonly node: LabelledNode | null;
}

const bindingAnnotations = {
  'pv.kubernetes.io/bind-completed': 'yes',
  'pv.kubernetes.io/bound-by-controller': 'yes',
};

export function planBinding(observed: ObservedBinding): readonly Write[] {
  const { claim, volumes, storageClass, defaultClass, node } = observed;
  if (claim === null || isDeleted(claim)) return [];
  const { volumeName = '' } = claimSpecOf(claim);
  if (volumeName !== '') {
    const volume = volumes.find(({ metadata }) => metadata.name === volumeName);
    if (volume === undefined) return claim.status?.phase === 'Bound' ? [phaseOf(claim, 'Lost')] : [];
    const owner = claimOf(volume);
    // Do nothing if another claim has the volume, or will get it.
    if (owner !== null && isForAnother(owner, claim)) return [];
    if (owner?.uid !== claim.metadata.uid) return [reserve(volume, claim)];
    if (isLost(volume)) return claim.status?.phase === 'Lost' ? [] : [phaseOf(claim, 'Lost')];
    return isShownAsBound(claim, volume) ? [] : [boundStatus(claim, volume)];
  }
  const reserved = volumes.find((volume) => claimOf(volume)?.uid === claim.metadata.uid);
  if (reserved !== undefined) return [bind(claim, reserved)];
  if (awaitsClass(claim)) return [];
  const provisioner = storageClass?.provisioner ?? '';
  const isLocal = provisioner === localProvisioner;
  const fitting = volumesFor(claim, volumes).find((volume) => node === null || reaches(node, volume));
  const isWaiting = node === null && waitsForPod(storageClass);
  // An existing volume of a local class is bound at once, so that the pod runs where that volume is.
  if (fitting !== undefined && (!isWaiting || isLocal || claimOf(fitting) !== null))
    return [reserve(fitting, claim)];
  if (defaultClass) return [withClass(claim, defaultClass)];
  if (storageClass === null || isWaiting || provisioner === noProvisioner) return [];
  if (awaitsCopy(claim) && (isLocal || provisioner === replicatedProvisioner)) return [];
  if (!isLocal) return askProvisioner(claim, provisioner, waitsForPod(storageClass) ? node : null);
  return node === null ? [] : [localVolume(claim, storageClass, node.name)];
}

function isForAnother({ namespace, name, uid }: ObjectReference, { metadata }: ApiObject): boolean {
  if (uid) return uid !== metadata.uid;
  // A stored reservation can leave out a field.
  return (
    (namespace || metadata.namespace) !== metadata.namespace || (name || metadata.name) !== metadata.name
  );
}

/** Sets the phase of a volume to show whether its claim exists. Deletes the volume when the claim is gone. */
export function planVolumePhase(volume: VolumeObject | null, claim: ClaimObject | null): readonly Write[] {
  if (volume === null) return [];
  const owner = claimOf(volume);
  const isMissing = owner?.uid !== undefined && claim?.metadata.uid !== owner.uid;
  const isBound =
    !isMissing && owner?.uid !== undefined && claimSpecOf(claim).volumeName === volume.metadata.name;
  const phase = isMissing || isSurplus(volume, claim) ? 'Released' : isBound ? 'Bound' : 'Available';
  const mustEnd =
    isMissing &&
    !isDeleted(volume) &&
    volumeSpecOf(volume).persistentVolumeReclaimPolicy === 'Delete' &&
    [localProvisioner, replicatedProvisioner].includes(annotationOf(volume, provisionerAnnotation));
  const of = resources.persistentVolumes;
  return [
    ...(volume.status?.phase === phase ? [] : [statusUpdate(of, volume, { ...volume.status, phase })]),
    ...(mustEnd ? [removalOf(of, volume)] : []),
  ];
}

/** Whether a driver has made the volume for a claim that took another one meanwhile. */
function isSurplus(volume: VolumeObject, claim: ClaimObject | null): boolean {
  if (claim === null || claimOf(volume)?.uid !== claim.metadata.uid || driverOf(volume) === '') return false;
  // After a restore or move, the former volume has data.
  if (annotationOf(claim, reboundAnnotation) !== '') return false;
  const isOther = !['', volume.metadata.name].includes(claim.spec?.volumeName ?? '');
  return isOther && annotationOf(volume, provisionerAnnotation) !== '';
}

/** Other provisioners act on claims with these annotations, and create a volume that names the claim. */
function askProvisioner(
  claim: ClaimObject,
  provisioner: string,
  node: LabelledNode | null,
): readonly Write[] {
  const before = claim.metadata.annotations ?? {};
  const wanted = {
    [askedAnnotation]: provisioner,
    'volume.beta.kubernetes.io/storage-provisioner': provisioner,
    ...(node === null ? {} : { [selectedNodeAnnotation]: node.name }),
  };
  if (Object.keys(wanted).every((key) => Object.hasOwn(before, key))) return [];
  const object = { ...claim, metadata: { ...claim.metadata, annotations: { ...wanted, ...before } } };
  return [{ kind: 'update', of: resources.persistentVolumeClaims, object }];
}

function referenceOf({ metadata }: ApiObject): ObjectReference {
  const { namespace, name, uid, resourceVersion } = metadata;
  return { kind: 'PersistentVolumeClaim', apiVersion: 'v1', namespace, name, uid, resourceVersion };
}

/**
 * Writes the name of the claim into the volume. This write comes before the claim is updated to refer to the
 * volume, so that no volume gets two claims.
 */
function reserve(volume: VolumeObject, claim: ClaimObject): Write {
  const object = { ...volume, spec: { ...volume.spec, claimRef: referenceOf(claim) } };
  return { kind: 'update', of: resources.persistentVolumes, object };
}

function withClass(claim: ClaimObject, storageClassName: string): Write {
  const object = { ...claim, spec: { ...claim.spec, storageClassName } };
  return { kind: 'update', of: resources.persistentVolumeClaims, object };
}

function bind(claim: ClaimObject, volume: VolumeObject): Write {
  const { metadata } = claim;
  const annotations = { ...metadata.annotations, ...bindingAnnotations };
  const spec = { ...claim.spec, volumeName: volume.metadata.name };
  const object = { ...claim, metadata: { ...metadata, annotations }, spec };
  return { kind: 'update', of: resources.persistentVolumeClaims, object };
}

function isShownAsBound(claim: ClaimObject, volume: VolumeObject): boolean {
  const { phase, capacity } = claim.status ?? {};
  // A driver's resizer and the node report the new size, because the file system grows after the volume.
  if (driverOf(volume) !== '') return phase === 'Bound';
  return phase === 'Bound' && capacity?.storage === volumeSpecOf(volume).capacity?.storage;
}

function boundStatus(claim: ClaimObject, volume: VolumeObject): Write {
  const { accessModes, capacity, volumeAttributesClassName } = volumeSpecOf(volume);
  // The resizer leaves this annotation while the file system still has to grow.
  const storage = annotationOf(volume, 'volume.alpha.kubernetes.io/pre-resize-capacity');
  const status = {
    ...claim.status,
    phase: 'Bound',
    accessModes,
    capacity: storage ? { storage } : capacity,
    ...(volumeAttributesClassName && { currentVolumeAttributesClassName: volumeAttributesClassName }),
  };
  return statusUpdate(resources.persistentVolumeClaims, claim, status);
}

function phaseOf(claim: ClaimObject, phase: string): Write {
  return statusUpdate(resources.persistentVolumeClaims, claim, { ...claim.status, phase });
}

function localVolume(claim: ClaimObject, storageClass: ObjectLike<StorageClass>, nodeName: string): Write {
  const { accessModes, resources: wanted, storageClassName } = claimSpecOf(claim);
  const name = `pvc-${claim.metadata.uid}`;
  const { reclaimPolicy, mountOptions } = storageClass;
  const wish = annotationOf(claim, enforceAnnotation);
  const expression = { key: 'kubernetes.io/hostname', operator: 'In', values: [nodeName] };
  const object = {
    kind: 'PersistentVolume',
    apiVersion: 'v1',
    metadata: {
      name,
      annotations: {
        [provisionerAnnotation]: localProvisioner,
        [dataAnnotation]: 'pending',
        ...(wish && { [enforceAnnotation]: wish }),
      },
      finalizers: [directoryFinalizer],
    },
    spec: {
      accessModes,
      capacity: { storage: wanted?.requests?.storage },
      claimRef: referenceOf(claim),
      // This path is set only because the API requires one. The node itself knows where its directories are.
      local: { path: `/var/lib/trivet/pods/claims/${name}` },
      ...(mountOptions && { mountOptions }),
      nodeAffinity: { required: { nodeSelectorTerms: [{ matchExpressions: [expression] }] } },
      persistentVolumeReclaimPolicy: reclaimPolicy ?? 'Delete',
      storageClassName,
      volumeMode: 'Filesystem',
    },
  };
  return { kind: 'create', of: resources.persistentVolumes, object: object };
}
