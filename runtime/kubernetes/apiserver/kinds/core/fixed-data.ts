/**
 * Functions that config maps and secrets share: the check of immutable data, and the size of base64 text.
 * Pure.
 */
import type { ApiObject } from '../../../api/objects/object-bytes.ts';
import { isSameJson } from '../../../api/schemas/protobuf/json-value.ts';
import type { FieldError } from '../../../api/status.ts';
import { forbiddenField } from '../field-errors.ts';
import { when } from '../meta/field-checks.ts';

const why = 'field is immutable when `immutable` is set';

export function checkFixedData(
  next: ApiObject,
  old: ApiObject,
  fields: readonly string[],
): readonly FieldError[] {
  if (old.immutable !== true) return [];
  return [
    ...when(next.immutable !== true, forbiddenField('immutable', why)),
    ...fields
      .filter((name) => !isSameJson(next[name] ?? {}, old[name] ?? {}))
      .map((name) => forbiddenField(name, why)),
  ];
}

/** Returns how many bytes a base64 text encodes. Null stands for an empty value, as in Go's JSON. */
export function sizeOfBase64(text: string | null): number {
  return Buffer.byteLength(text ?? '', 'base64');
}
