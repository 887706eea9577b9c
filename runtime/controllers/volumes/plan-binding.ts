/**
 * Binds claims to volumes: to an existing volume that fits, or to a new local one.
 * (pkg/controller/volume/persistentvolume) Pure.
 */
import type { ApiObject } from '../../apiserver/objects/object-bytes.ts';
import { isSet, stringAt } from '../../apiserver/objects/read-path.ts';
import type {
  PersistentVolume,
  PersistentVolumeClaim,
} from '../../apiserver/schemas/generated/types/api-core-v1.ts';
import type { StorageClass } from '../../apiserver/schemas/generated/types/api-storage-v1.ts';
import { roundUpToWhole } from '../../resources/meta/quantities.ts';
import { selects } from '../../resources/meta/selection.ts';
import { resources } from '../client/places.ts';
import { removalOf, type Write } from '../client/writes.ts';
import { directoryFinalizer, localProvisioner, provisionerAnnotation } from './local-class.ts';

export interface ObservedBinding {
  /** null if it was deleted */
  readonly claim: ApiObject | null;
  readonly volumes: readonly ApiObject[];
  /** null if it does not exist */
  readonly storageClass: ApiObject | null;
  /** The node of a pod that uses the claim; '' while there is none. */
  readonly nodeName: string;
}

const bindingAnnotations = {
  'pv.kubernetes.io/bind-completed': 'yes',
  'pv.kubernetes.io/bound-by-controller': 'yes',
};

export function planBinding({ claim, volumes, storageClass, nodeName }: ObservedBinding): readonly Write[] {
  if (claim === null || isSet(claim.metadata, 'deletionTimestamp')) return [];
  const { volumeName = '' } = specOf(claim);
  if (volumeName !== '') {
    const volume = volumes.find(({ metadata }) => metadata.name === volumeName);
    if (volume === undefined)
      return stringAt(claim, 'status', 'phase') === 'Bound' ? [phaseOf(claim, 'Lost')] : [];
    const owner = claimOf(volume);
    // Do nothing if another claim has the volume.
    if (owner !== null && owner.uid !== claim.metadata.uid && owner.uid) return [];
    if (owner?.uid !== claim.metadata.uid) return [reserve(volume, claim)];
    return isShownAsBound(claim, volume) ? [] : [boundStatus(claim, volume)];
  }
  const reserved = volumes.find((volume) => claimOf(volume)?.uid === claim.metadata.uid);
  if (reserved !== undefined) return [bind(claim, reserved)];
  const fitting = findVolume(claim, volumes);
  if (fitting !== undefined) return [reserve(fitting, claim)];
  const isLocal = (storageClass as unknown as StorageClass | null)?.provisioner === localProvisioner;
  return isLocal && nodeName !== '' ? [localVolume(claim, storageClass as ApiObject, nodeName)] : [];
}

/** Shows in a volume whether its claim exists, and deletes it when the claim is gone. */
export function planVolumePhase(volume: ApiObject | null, claim: ApiObject | null): readonly Write[] {
  if (volume === null) return [];
  const owner = claimOf(volume);
  const isMissing = owner?.uid !== undefined && claim?.metadata.uid !== owner.uid;
  const isBound = !isMissing && owner?.uid !== undefined && specOf(claim).volumeName === volume.metadata.name;
  const phase = isMissing ? 'Released' : isBound ? 'Bound' : 'Available';
  const mustEnd =
    isMissing &&
    !isSet(volume.metadata, 'deletionTimestamp') &&
    volumeSpecOf(volume).persistentVolumeReclaimPolicy === 'Delete' &&
    stringAt(volume.metadata, 'annotations', provisionerAnnotation) === localProvisioner;
  const of = resources.persistentVolumes;
  const object = { ...volume, status: { ...(volume.status as object | undefined), phase } };
  return [
    ...(stringAt(volume, 'status', 'phase') === phase
      ? []
      : [{ kind: 'update', of, object, subresource: 'status' } as const]),
    ...(mustEnd ? [removalOf(of, volume)] : []),
  ];
}

type ClaimReference = NonNullable<NonNullable<PersistentVolume['spec']>['claimRef']>;

export function claimOf(volume: ApiObject): ClaimReference | null {
  return volumeSpecOf(volume).claimRef ?? null;
}

function specOf(claim: ApiObject | null): Partial<NonNullable<PersistentVolumeClaim['spec']>> {
  return (claim as unknown as PersistentVolumeClaim | null)?.spec ?? {};
}

function volumeSpecOf(volume: ApiObject): Partial<NonNullable<PersistentVolume['spec']>> {
  return (volume as unknown as PersistentVolume).spec ?? {};
}

/** The smallest free volume that fits, or one that names the claim already. */
function findVolume(claim: ApiObject, volumes: readonly ApiObject[]): ApiObject | undefined {
  const { namespace, name } = claim.metadata;
  const spec = specOf(claim);
  const named = volumes.find((volume) => {
    const owner = claimOf(volume);
    return owner !== null && !owner.uid && owner.namespace === namespace && owner.name === name;
  });
  if (named !== undefined) return named;
  const wanted = bytesOf(spec.resources?.requests?.storage);
  return volumes
    .filter((volume) => {
      const { accessModes, capacity, storageClassName, volumeMode, claimRef } = volumeSpecOf(volume);
      return (
        !claimRef &&
        !isSet(volume.metadata, 'deletionTimestamp') &&
        (storageClassName ?? '') === (spec.storageClassName ?? '') &&
        (volumeMode ?? 'Filesystem') === (spec.volumeMode ?? 'Filesystem') &&
        (spec.accessModes ?? []).every((mode) => (accessModes ?? []).includes(mode)) &&
        (!spec.selector || selects(spec.selector, volume.metadata.labels) === true) &&
        bytesOf(capacity?.storage) >= wanted
      );
    })
    .toSorted(
      (a, b) => bytesOf(volumeSpecOf(a).capacity?.storage) - bytesOf(volumeSpecOf(b).capacity?.storage),
    )[0];
}

function bytesOf(quantity: string | undefined): number {
  return quantity === undefined ? 0 : Number(roundUpToWhole(quantity));
}

function referenceOf({ metadata }: ApiObject): ClaimReference {
  const { namespace, name, uid, resourceVersion } = metadata;
  return { kind: 'PersistentVolumeClaim', apiVersion: 'v1', namespace, name, uid, resourceVersion };
}

/**
 * Writes the name of the claim into the volume. Only after this write does the claim name the volume, so that
 * no volume gets two claims.
 */
function reserve(volume: ApiObject, claim: ApiObject): Write {
  const object = { ...volume, spec: { ...(volume.spec as object), claimRef: referenceOf(claim) } };
  return { kind: 'update', of: resources.persistentVolumes, object: object as ApiObject };
}

function bind(claim: ApiObject, volume: ApiObject): Write {
  const { metadata } = claim;
  const annotations = { ...(metadata.annotations as object | undefined), ...bindingAnnotations };
  const spec = { ...(claim.spec as object), volumeName: volume.metadata.name };
  const object = { ...claim, metadata: { ...metadata, annotations }, spec } as ApiObject;
  return { kind: 'update', of: resources.persistentVolumeClaims, object };
}

function isShownAsBound(claim: ApiObject, volume: ApiObject): boolean {
  const { phase, capacity } = (claim as unknown as PersistentVolumeClaim).status ?? {};
  return phase === 'Bound' && capacity?.storage === volumeSpecOf(volume).capacity?.storage;
}

function boundStatus(claim: ApiObject, volume: ApiObject): Write {
  const { accessModes, capacity } = volumeSpecOf(volume);
  const status = { ...(claim.status as object | undefined), phase: 'Bound', accessModes, capacity };
  const object = { ...claim, status };
  return { kind: 'update', of: resources.persistentVolumeClaims, object, subresource: 'status' };
}

function phaseOf(claim: ApiObject, phase: string): Write {
  const object = { ...claim, status: { ...(claim.status as object | undefined), phase } };
  return { kind: 'update', of: resources.persistentVolumeClaims, object, subresource: 'status' };
}

function localVolume(claim: ApiObject, storageClass: ApiObject, nodeName: string): Write {
  const { accessModes, resources: wanted, storageClassName } = specOf(claim);
  const name = `pvc-${claim.metadata.uid}`;
  const { reclaimPolicy } = storageClass as unknown as StorageClass;
  const expression = { key: 'kubernetes.io/hostname', operator: 'In', values: [nodeName] };
  const object = {
    kind: 'PersistentVolume',
    apiVersion: 'v1',
    metadata: {
      name,
      annotations: { [provisionerAnnotation]: localProvisioner },
      finalizers: [directoryFinalizer],
    },
    spec: {
      accessModes,
      capacity: { storage: wanted?.requests?.storage },
      claimRef: referenceOf(claim),
      // The node knows where its directories are. The API requires a path.
      local: { path: `/var/lib/trivet/pods/claims/${name}` },
      nodeAffinity: { required: { nodeSelectorTerms: [{ matchExpressions: [expression] }] } },
      persistentVolumeReclaimPolicy: reclaimPolicy ?? 'Delete',
      storageClassName,
      volumeMode: 'Filesystem',
    },
  };
  return { kind: 'create', of: resources.persistentVolumes, object: object as unknown as ApiObject };
}
