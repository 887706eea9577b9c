/**
 * Creates field errors with the messages of kube-apiserver.
 * (k8s.io/apimachinery/pkg/util/validation/field/errors.go)
 */

import { shortPath } from '../../../api/objects/short-path.ts';
import { stringifyJson } from '../../../api/schemas/json-text.ts';
import type { FieldError } from '../../../api/status.ts';

/**
 * The longest text of a value in a message, in characters. Longer text is cut, because a value can be as
 * large as a request and occur in many errors.
 */
const maxShownLength = 10_000;

function show(value: unknown): string {
  const text = stringifyJson(value ?? null);
  return text.length > maxShownLength ? `${text.slice(0, maxShownLength)}...` : text;
}

/** In messages of kube-apiserver, `<nil>` is the path of the root. */
function placed(field: string): string {
  return field === '' ? '<nil>' : field;
}

export function invalidAt(field: string, value: unknown, why: string): FieldError {
  const message = `Invalid value: ${show(value)}: ${why}`;
  return { reason: 'FieldValueInvalid', field: placed(field), message };
}

export function requiredAt(field: string, why = ''): FieldError {
  const message = why === '' ? 'Required value' : `Required value: ${why}`;
  return { reason: 'FieldValueRequired', field: placed(field), message };
}

export function forbiddenAt(field: string, why: string): FieldError {
  return { reason: 'FieldValueForbidden', field: placed(field), message: `Forbidden: ${why}` };
}

export function duplicateAt(field: string, value: unknown): FieldError {
  return { reason: 'FieldValueDuplicate', field: placed(field), message: `Duplicate value: ${show(value)}` };
}

export function tooLongAt(field: string, most: number): FieldError {
  const message = `Too long: may not be more than ${most} bytes`;
  return { reason: 'FieldValueTooLong', field: placed(field), message };
}

export function tooManyAt(field: string, count: number, most: number): FieldError {
  const message = `Too many: ${count}: must have at most ${most} items`;
  return { reason: 'FieldValueTooMany', field: placed(field), message };
}

/** @param known the allowed values */
export function notOneOf(field: string, value: unknown, known: readonly unknown[]): FieldError {
  const words = known.map((one) =>
    JSON.stringify(typeof one === 'string' ? one : stringifyJson(one as object)),
  );
  const message = `Unsupported value: ${show(value)}: supported values: ${words.join(', ')}`;
  return { reason: 'FieldValueNotSupported', field: placed(field), message };
}

/** Returns the path of a property, such as `spec.name`. */
export function below(field: string, name: string): string {
  return shortPath(field === '' ? name : `${field}.${name}`);
}

/** Returns the path of a list item or of a map value, such as `list[0]`. */
export function within(field: string, key: string | number): string {
  return shortPath(`${field}[${key}]`);
}
