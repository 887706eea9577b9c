/**
 * Writes values as kube-apiserver shows them in its messages.
 * (k8s.io/apimachinery/pkg/util/validation/field/errors.go, ErrorBody) Pure.
 */
import { stringifyJson } from '../../../api/schemas/json-text.ts';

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
