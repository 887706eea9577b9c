/**
 * Writes values as kube-apiserver shows them in its messages.
 * (k8s.io/apimachinery/pkg/util/validation/field/errors.go, ErrorBody) Pure.
 */
import { stringifyJson } from '../../../api/schemas/json-text.ts';
import type { FieldError } from '../../../api/status.ts';

/** The error for an invalid value that the message does not show. */
export function invalidAsWhole(field: string, why: string): FieldError {
  return { reason: 'FieldValueInvalid', field, message: `Invalid value: ${why}` };
}

export function notSupportedGo(field: string, shown: string, known: readonly string[]): FieldError {
  const list = known.map((word) => JSON.stringify(word)).join(', ');
  const message = `Unsupported value: ${shown}: supported values: ${list}`;
  return { reason: 'FieldValueNotSupported', field, message };
}

/**
 * Writes one of upstream's internal structs. These have Go's field names, and show missing fields as null.
 */
export function goStruct(fields: Readonly<Record<string, unknown>>): string {
  return goText(Object.fromEntries(Object.entries(fields).map(([name, value]) => [name, value ?? null])));
}

/** Writes a value as JSON. A missing value is `null`. */
export function goText(value: unknown): string {
  return stringifyJson(value ?? null);
}
