/** Checks `volumeAttributesClassName` in the spec of a claim or a volume. Pure. */
import { dnsSubdomain } from '../../../../api/objects/name-rules.ts';
import type { ApiObject } from '../../../../api/objects/object-bytes.ts';
import { stringAt } from '../../../../api/objects/read-path.ts';
import type { PersistentVolumeSpec } from '../../../../api/schemas/generated/types/api-core-v1.ts';
import type { FieldError } from '../../../../api/status.ts';
import { forbiddenField, required } from '../../field-errors.ts';
import { checkFilledName, when } from '../../meta/field-checks.ts';

type Spec = Pick<PersistentVolumeSpec, 'volumeAttributesClassName'>;

const field = 'spec.volumeAttributesClassName';

export function checkVolumeClass({
  volumeAttributesClassName,
  csi,
}: PersistentVolumeSpec): readonly FieldError[] {
  if (volumeAttributesClassName === undefined) return [];
  return [
    ...checkFilledName(dnsSubdomain, volumeAttributesClassName, field),
    ...when(!csi, required('spec.csi', 'has to be specified when using volumeAttributesClassName')),
  ];
}

/** @param isApplied whether the volume already has the attributes of a class */
export function checkClassChange(next: Spec, old: Spec, isApplied: boolean): readonly FieldError[] {
  if (next.volumeAttributesClassName === old.volumeAttributesClassName) return [];
  return when(
    isApplied && !next.volumeAttributesClassName,
    forbiddenField(field, 'a class that is applied can only be replaced'),
  );
}

/** The classes that a claim or a volume has, wants, or is changing to. */
export function attributesClassesOf(object: ApiObject): readonly string[] {
  return [
    stringAt(object, 'spec', 'volumeAttributesClassName'),
    stringAt(object, 'status', 'currentVolumeAttributesClassName'),
    stringAt(object, 'status', 'modifyVolumeStatus', 'targetVolumeAttributesClassName'),
  ].filter((name) => name !== '');
}
