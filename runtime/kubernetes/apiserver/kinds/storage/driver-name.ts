/**
 * Checks the name of a CSI driver in objects that refer to it. (pkg/apis/core/validation,
 * ValidateCSIDriverName) Pure.
 */
import type { FieldError } from '../../../api/status.ts';
import { required, tooLong } from '../field-errors.ts';
import { checkName, when } from '../meta/field-checks.ts';
import { driverName } from '../meta/names.ts';

const maxNameLength = 63;

export function checkDriverName(name: string, field: string): FieldError[] {
  if (name === '') return [required(field)];
  return [
    ...when(name.length > maxNameLength, tooLong(field, maxNameLength)),
    ...checkName(driverName, name, field),
  ];
}
