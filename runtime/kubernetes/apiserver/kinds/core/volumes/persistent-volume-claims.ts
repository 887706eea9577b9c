/** PersistentVolumeClaims. (pkg/registry/core/persistentvolumeclaim, pkg/apis/core/validation) Pure. */
import { labelKey } from '../../../../api/objects/name-rules.ts';
import type { ApiObject } from '../../../../api/objects/object-bytes.ts';
import { compareQuantities, roundUpToMilli, roundUpToWhole } from '../../../../api/quantities.ts';
import type {
  PersistentVolumeClaim,
  PersistentVolumeClaimSpec,
} from '../../../../api/schemas/generated/types/api-core-v1.ts';
import { isSameJson, withoutUndefined } from '../../../../api/schemas/protobuf/json-value.ts';
import type { FieldError } from '../../../../api/status.ts';
import { forbiddenField, invalidValue, notSupported, required } from '../../field-errors.ts';
import { kindStrategy } from '../../kind.ts';
import { describeChanges } from '../../meta/changes.ts';
import { checkName, checkUnchanged, when } from '../../meta/field-checks.ts';
import { withChanged } from '../../meta/set-defaults.ts';
import { isNative } from '../resource-names.ts';
import { checkClassChange } from './attributes-class.ts';
import { checkClaimSpec, classAnnotation, warnOfClaimSpec } from './claim-spec.ts';
import { setClaimSpecDefaults } from './volume-defaults.ts';

const resizeStates = [
  'ControllerResizeInProgress',
  'ControllerResizeInfeasible',
  'NodeResizeInProgress',
  'NodeResizeInfeasible',
  'NodeResizePending',
].sort();

export const persistentVolumeClaims = kindStrategy<ApiObject>({
  hasStatus: true,
  setDefaults,
  prepareCreate: (object) => ({
    ...object,
    spec: withBothSources(withoutOldSource(withoutDisabledFields(specOf(object), {}))),
    status: { phase: 'Pending' },
  }),
  prepareUpdate,
  check: (object) => checkClaimSpec(specOf(object), 'spec'),
  checkUpdate,
  checkStatusUpdate,
  warn,
});

function specOf(object: ApiObject): PersistentVolumeClaimSpec {
  return (object as unknown as PersistentVolumeClaim).spec ?? {};
}

function setDefaults(object: ApiObject): ApiObject {
  const { status = {} } = object as unknown as PersistentVolumeClaim;
  const rounded = withChanged(status, { capacity: roundUpToMilli, allocatedResources: roundUpToMilli });
  return {
    ...object,
    spec: setClaimSpecDefaults(specOf(object)),
    status: { ...rounded, phase: status.phase || 'Pending' },
  };
}

function prepareUpdate(next: ApiObject, old: ApiObject): ApiObject {
  const before = specOf(old);
  const spec = withoutDisabledFields(specOf(next), before);
  const hadSource = before.dataSource !== undefined || before.dataSourceRef !== undefined;
  return { ...next, spec: withBothSources(hadSource ? spec : withoutOldSource(spec)) };
}

/**
 * Removes a `dataSourceRef` with a namespace, because that feature is off by default. The field is kept if
 * the old claim already has it.
 */
function withoutDisabledFields(
  spec: PersistentVolumeClaimSpec,
  before: PersistentVolumeClaimSpec,
): PersistentVolumeClaimSpec {
  const { dataSourceRef, ...others } = spec;
  const isForeign = (dataSourceRef?.namespace ?? '') !== '' && before.dataSourceRef === undefined;
  return isForeign ? others : spec;
}

/**
 * Silently removes an unsupported `dataSource`, unless `dataSourceRef` is set too. The older field
 * `dataSource` accepts only claims and snapshots.
 */
function withoutOldSource(spec: PersistentVolumeClaimSpec): PersistentVolumeClaimSpec {
  const { dataSource, ...others } = spec;
  if (dataSource === undefined || spec.dataSourceRef !== undefined) return spec;
  const { apiGroup, kind } = dataSource;
  const isClaim = kind === 'PersistentVolumeClaim' && !apiGroup;
  const isSnapshot = kind === 'VolumeSnapshot' && apiGroup === 'snapshot.storage.k8s.io';
  return isClaim || isSnapshot ? spec : others;
}

/**
 * If only one of `dataSource` and `dataSourceRef` is set, copies it to the other. A `dataSourceRef` with a
 * namespace is not copied, because `dataSource` has no namespace.
 */
function withBothSources(spec: PersistentVolumeClaimSpec): PersistentVolumeClaimSpec {
  const { dataSource, dataSourceRef } = spec;
  if (dataSource !== undefined && dataSourceRef === undefined) return { ...spec, dataSourceRef: dataSource };
  if (dataSourceRef === undefined || dataSource !== undefined) return spec;
  const { namespace = '', ...source } = dataSourceRef;
  return namespace === '' ? { ...spec, dataSource: source } : spec;
}

function checkUpdate(next: ApiObject, old: ApiObject): readonly FieldError[] {
  const [after, before] = [specOf(next), specOf(old)];
  const { status } = old as unknown as PersistentVolumeClaim;
  const comparable = withOldValues(next, old);
  const isSame = isSameJson(comparable, before);
  const [size, oldSize] = [after, before].map((spec) => spec.resources?.requests?.storage);
  const isSmaller = compareQuantities(size, oldSize) < 0;
  const hasSize = compareQuantities(size, status?.capacity?.storage) > 0;
  return [
    ...checkClassAnnotation(next, old),
    ...when(
      !isSame,
      forbiddenField(
        'spec',
        `spec is immutable after creation except resources.requests and volumeAttributesClassName for bound claims\n${describeChanges(before, comparable)}`,
      ),
    ),
    ...when(
      isSmaller && !hasSize,
      forbiddenField('spec.resources.requests.storage', 'field can not be less than status.capacity'),
    ),
    ...checkUnchanged(after.volumeMode, before.volumeMode, 'volumeMode'),
    ...checkClassChange(after, before, status?.currentVolumeAttributesClassName !== undefined),
  ];
}

/**
 * Returns the spec of the new claim, with the old values of all fields that can change. If the result differs
 * from the old spec, an immutable field has changed.
 */
function withOldValues(next: ApiObject, old: ApiObject): PersistentVolumeClaimSpec {
  const spec: PersistentVolumeClaimSpec = { ...specOf(next) };
  const before = specOf(old);
  const isBound = (next as unknown as PersistentVolumeClaim).status?.phase === 'Bound';
  if ((before.volumeName ?? '') === '') spec.volumeName = before.volumeName;
  const annotation = annotationOf(old);
  const fitsAnnotation = annotation === undefined || annotation === spec.storageClassName;
  if (before.storageClassName === undefined && fitsAnnotation) delete spec.storageClassName;
  const { resources } = spec;
  if (isBound && resources?.requests !== undefined) {
    const { storage: _, ...requests } = resources.requests;
    const storage = before.resources?.requests?.storage;
    spec.resources = { ...resources, requests: storage === undefined ? requests : { ...requests, storage } };
  }
  if (isBound) {
    spec.volumeAttributesClassName = before.volumeAttributesClassName;
  }
  return withoutUndefined(spec);
}

function annotationOf(object: ApiObject): string | undefined {
  return (object.metadata.annotations as Readonly<Record<string, string>> | undefined)?.[classAnnotation];
}

/**
 * Checks that the annotation with the storage class is unchanged. An update may remove the annotation if the
 * same update copies the value to `storageClassName`.
 */
function checkClassAnnotation(next: ApiObject, old: ApiObject): readonly FieldError[] {
  const [after, before] = [annotationOf(next), annotationOf(old)];
  const isUpgrade =
    before !== undefined &&
    specOf(old).storageClassName === undefined &&
    specOf(next).storageClassName === before &&
    (after === undefined || after === before);
  return isUpgrade
    ? []
    : checkUnchanged(after ?? '', before ?? '', `metadata.annotations.${classAnnotation}`);
}

function checkStatusUpdate(next: ApiObject): readonly FieldError[] {
  const { spec, status = {} } = next as unknown as PersistentVolumeClaim;
  const states = status.allocatedResourceStatuses ?? {};
  const stateField = 'status.allocatedResourceStatus';
  return [
    ...when((spec?.accessModes ?? []).length === 0, required('Spec.accessModes')),
    ...checkAmounts(status.capacity, 'status.capacity', () => []),
    ...Object.entries(states).flatMap(([name, state]) => [
      ...checkStorageName(name, stateField),
      ...when(!resizeStates.includes(state), notSupported(stateField, name, resizeStates)),
    ]),
    ...checkAmounts(status.allocatedResources, 'status.allocatedResources', checkStorageName),
  ];
}

function checkAmounts(
  quantities: Readonly<Record<string, string>> | undefined,
  field: string,
  checkResource: (name: string, field: string) => readonly FieldError[],
): readonly FieldError[] {
  return Object.entries(quantities ?? {}).flatMap(([name, quantity]) => {
    const amount = roundUpToWhole(quantity);
    const errors = checkResource(name, field);
    if (errors.length > 0) return errors;
    return when(amount < 0n, invalidValue(`${field}[${name}]`, amount, 'must be a valid resource quantity'));
  });
}

/** Accepts `storage` and names with a vendor's domain. */
function checkStorageName(name: string, field: string): readonly FieldError[] {
  const errors = checkName(labelKey, name, field);
  if (errors.length > 0 || !isNative(name) || name === 'storage') return errors;
  return [notSupported(field, name, ['storage'])];
}

function warn(object: ApiObject): readonly string[] {
  return [
    ...(annotationOf(object) === undefined
      ? []
      : [
          `metadata.annotations[${classAnnotation}]: deprecated since v1.8; use "storageClassName" attribute instead`,
        ]),
    ...warnOfClaimSpec(specOf(object), 'spec'),
  ];
}
