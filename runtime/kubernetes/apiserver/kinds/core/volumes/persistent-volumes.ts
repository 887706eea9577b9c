/**
 * Persistent volumes. (pkg/registry/core/persistentvolume, pkg/api/persistentvolume,
 * pkg/apis/core/validation) Pure.
 */

import type { ApiObject } from '../../../../api/objects/object-bytes.ts';
import { stringAt } from '../../../../api/objects/read-path.ts';
import {
  movedFromAnnotation,
  replicationAnnotation,
  revisionIn,
} from '../../../../api/objects/replication-annotation.ts';
import { roundUpToMilli } from '../../../../api/quantities.ts';
import type {
  PersistentVolume,
  PersistentVolumeSource,
  PersistentVolumeSpec,
} from '../../../../api/schemas/generated/types/api-core-v1.ts';
import { isSameJson, type JsonValue, withoutUndefined } from '../../../../api/schemas/protobuf/json-value.ts';
import type { FieldError } from '../../../../api/status.ts';
import type { Writer } from '../../../handlers/served-kind.ts';
import { forbiddenField, invalidValue } from '../../field-errors.ts';
import { kindStrategy } from '../../kind.ts';
import { describeChanges } from '../../meta/changes.ts';
import { checkUnchanged, when } from '../../meta/field-checks.ts';
import { withChanged, withDefaults } from '../../meta/set-defaults.ts';
import { checkClassChange, checkVolumeClass } from './attributes-class.ts';
import { checkVolumeSpec, persistentSources } from './check-persistent-volume.ts';
import { mountAnnotation, warnOfVolume } from './persistent-volume-warnings.ts';
import {
  azureDiskDefaults,
  hostPathDefaults,
  iscsiDefaults,
  rbdDefaults,
  scaleIoDefaults,
} from './volume-defaults.ts';

export const persistentVolumes = kindStrategy<ApiObject>({
  hasStatus: true,
  setDefaults,
  prepareCreate: (object) => ({ ...object, status: { phase: 'Pending' } }),
  stamp,
  check: (object) => [
    ...checkVolumeSpec(specOf(object), object.metadata.name ?? '', 'spec'),
    ...checkMountAnnotation(object),
    ...checkVolumeClass(specOf(object)),
  ],
  checkUpdate,
  warn: (object) => warnOfVolume(specOf(object), object.metadata.annotations),
});

function specOf(object: ApiObject): PersistentVolumeSpec {
  return (object as unknown as PersistentVolume).spec ?? {};
}

function setDefaults(object: ApiObject): ApiObject {
  const { status } = object as unknown as PersistentVolume;
  const spec = withDefaults(specOf(object), {
    persistentVolumeReclaimPolicy: 'Retain',
    volumeMode: 'Filesystem',
  });
  return {
    ...object,
    spec: withChanged<PersistentVolumeSpec>(spec, {
      capacity: roundUpToMilli,
      hostPath: (source) => withDefaults(source, hostPathDefaults),
      iscsi: (source) => withDefaults(source, iscsiDefaults),
      rbd: (source) => withDefaults(source, rbdDefaults),
      azureDisk: (source) => withDefaults(source, azureDiskDefaults),
      scaleIO: (source) => withDefaults(source, scaleIoDefaults),
    }),
    status: { ...status, phase: status?.phase || 'Pending' },
  };
}

/** Sources that accept mount options. */
const mountable = [
  'gcePersistentDisk',
  'awsElasticBlockStore',
  'glusterfs',
  'nfs',
  'rbd',
  'quobyte',
  'iscsi',
  'cinder',
  'cephfs',
  'azureFile',
  'vsphereVolume',
  'azureDisk',
  'photonPersistentDisk',
] as const;

function checkMountAnnotation(object: ApiObject): readonly FieldError[] {
  const spec = specOf(object);
  const isGiven = Object.hasOwn((object.metadata.annotations ?? {}) as object, mountAnnotation);
  const takesOptions = mountable.some((name) => spec[name] !== undefined);
  const why = 'may not specify mount options for this volume type';
  return when(isGiven && !takesOptions, forbiddenField(`metadata.annotations.${mountAnnotation}`, why));
}

/** Sets the time at which the volume entered its phase. */
function stamp(next: ApiObject, old: ApiObject | null, { now }: Writer): ApiObject {
  const after = (next as unknown as PersistentVolume).status;
  const before = (old as unknown as PersistentVolume | null)?.status;
  const given = after?.lastPhaseTransitionTime;
  const kept = before?.lastPhaseTransitionTime;
  const isSame = old !== null && after?.phase === before?.phase;
  const time = isSame ? (given ?? kept) : given === undefined || given === kept ? now : given;
  return time === undefined ? next : { ...next, status: { ...after, lastPhaseTransitionTime: time } };
}

function checkUpdate(next: ApiObject, old: ApiObject): readonly FieldError[] {
  const [after, before] = [specOf(next), specOf(old)];
  const [source, oldSource] = [withAddedSecret(sourceOf(after), sourceOf(before)), sourceOf(before)];
  const [record = '', oldRecord = ''] = [next, old].map(({ metadata }) =>
    stringAt(metadata, 'annotations', replicationAnnotation),
  );
  // The affinity of a replicated volume follows its copies.
  const isNextRecord = oldRecord !== '' && revisionIn(record) === revisionIn(oldRecord) + 1;
  // A local volume follows its disk.
  const [node] = before.nodeAffinity?.required?.nodeSelectorTerms?.[0]?.matchExpressions?.[0]?.values ?? [];
  const followsDisk =
    oldRecord === '' && Boolean(node) && stringAt(next.metadata, 'annotations', movedFromAnnotation) === node;
  const isMoved =
    !followsDisk &&
    !isNextRecord &&
    before.nodeAffinity !== undefined &&
    !isSameJson(withStableLabels(before.nodeAffinity, after.nodeAffinity), after.nodeAffinity ?? null);
  return [
    ...when(
      !isSameJson(source, oldSource),
      forbiddenField(
        'spec.persistentvolumesource',
        `spec.persistentvolumesource is immutable after creation\n${describeChanges(oldSource, source)}`,
      ),
    ),
    ...checkUnchanged(after.volumeMode, before.volumeMode, 'volumeMode'),
    ...when(
      record !== oldRecord && !isNextRecord,
      forbiddenField(
        `metadata.annotations[${replicationAnnotation}]`,
        'it says which copies of the volume are current: leave it unchanged',
      ),
    ),
    ...when(
      isMoved,
      invalidValue(
        'nodeAffinity',
        after.nodeAffinity ?? null,
        'field is immutable, except for updating from beta label to GA',
      ),
    ),
    ...checkClassChange(after, before, true),
  ];
}

function sourceOf(spec: PersistentVolumeSpec): PersistentVolumeSource {
  return withoutUndefined(Object.fromEntries(persistentSources.map((name) => [name, spec[name]])));
}

/**
 * Returns the new source, prepared for comparison with the old one. If the old source has no
 * `controllerExpandSecretRef`, the result has none either, because an update may add this field.
 */
function withAddedSecret(
  source: PersistentVolumeSource,
  old: PersistentVolumeSource,
): PersistentVolumeSource {
  if (source.csi === undefined || old.csi === undefined) return source;
  if (old.csi.controllerExpandSecretRef !== undefined) return source;
  const { controllerExpandSecretRef: _, ...csi } = source.csi;
  return { ...source, csi };
}

const stableLabels: Readonly<Record<string, string>> = {
  'failure-domain.beta.kubernetes.io/zone': 'topology.kubernetes.io/zone',
  'failure-domain.beta.kubernetes.io/region': 'topology.kubernetes.io/region',
  'beta.kubernetes.io/os': 'kubernetes.io/os',
  'beta.kubernetes.io/arch': 'kubernetes.io/arch',
  'beta.kubernetes.io/instance-type': 'node.kubernetes.io/instance-type',
};

/**
 * Returns the old affinity. If `next` replaces the beta name of a label by its stable name, the result has
 * the stable name too.
 */
function withStableLabels(
  old: NonNullable<PersistentVolumeSpec['nodeAffinity']>,
  next: PersistentVolumeSpec['nodeAffinity'],
): JsonValue {
  const terms = old.required?.nodeSelectorTerms?.map((term, index) => {
    const written = next?.required?.nodeSelectorTerms?.[index]?.matchExpressions ?? [];
    const matchExpressions = term.matchExpressions?.map((requirement, place) => {
      const key = written[place]?.key;
      return key !== undefined && stableLabels[requirement.key] === key
        ? { ...requirement, key }
        : requirement;
    });
    return matchExpressions === undefined ? term : { ...term, matchExpressions };
  });
  const affinity =
    terms === undefined ? old : { ...old, required: { ...old.required, nodeSelectorTerms: terms } };
  return affinity as JsonValue;
}
