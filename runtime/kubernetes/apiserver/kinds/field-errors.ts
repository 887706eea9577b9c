/**
 * Creates validation errors for fields. The messages are those of kube-apiserver, because people search the
 * web for these exact texts.
 * (k8s.io/apimachinery/pkg/util/validation/field/errors.go) Pure.
 */
import { stringifyJson } from '../../api/schemas/json-text.ts';
import type { FieldError } from '../../api/status.ts';

export function required(field: string, why = ''): FieldError {
  return { reason: 'FieldValueRequired', field, message: `Required value${why === '' ? '' : `: ${why}`}` };
}

export function invalidValue(field: string, value: unknown, why: string): FieldError {
  return { reason: 'FieldValueInvalid', field, message: `Invalid value: ${show(value)}: ${why}` };
}

/** The error for a reference to an object that does not exist. */
export function notFoundValue(field: string, value: unknown, why = ''): FieldError {
  const message = `Not found: ${show(value)}${why === '' ? '' : `: ${why}`}`;
  return { reason: 'FieldValueNotFound', field, message };
}

/**
 * The error for an invalid value that kube-apiserver shows in Go's syntax.
 * @param shown the value in Go's syntax
 */
export function invalidShown(field: string, shown: string, why: string): FieldError {
  return { reason: 'FieldValueInvalid', field, message: `Invalid value: ${cut(shown)}: ${why}` };
}

/** @param known the supported values, in the order in which the message lists them */
export function notSupported(field: string, value: unknown, known: readonly string[]): FieldError {
  return notSupportedGo(field, show(value), known);
}

/** The error for an invalid value that the message does not show. */
export function invalidAsWhole(field: string, why: string): FieldError {
  return { reason: 'FieldValueInvalid', field, message: `Invalid value: ${why}` };
}

export function notSupportedGo(field: string, shown: string, known: readonly string[]): FieldError {
  const list = known.map((word) => JSON.stringify(word)).join(', ');
  const message = `Unsupported value: ${shown}: supported values: ${list}`;
  return { reason: 'FieldValueNotSupported', field, message };
}

export function duplicate(field: string, value: unknown): FieldError {
  return { reason: 'FieldValueDuplicate', field, message: `Duplicate value: ${show(value)}` };
}

export function forbiddenField(field: string, why: string): FieldError {
  return { reason: 'FieldValueForbidden', field, message: `Forbidden: ${why}` };
}

export function tooLong(field: string, maxBytes: number): FieldError {
  return {
    reason: 'FieldValueTooLong',
    field,
    message: `Too long: may not be more than ${maxBytes} bytes`,
  };
}

export function tooMany(field: string, count: number, maxItems: number): FieldError {
  const message = `Too many: ${count}: must have at most ${maxItems} items`;
  return { reason: 'FieldValueTooMany', field, message };
}

/**
 * Messages show at most this many characters of a value. The limit is needed because a value can be as large
 * as the request, and each of its parts can cause an error that repeats the whole value.
 */
const maxShownCharacters = 10_000;

function show(value: unknown): string {
  return cut(stringifyJson(value ?? null));
}

function cut(text: string): string {
  return text.length > maxShownCharacters ? `${text.slice(0, maxShownCharacters)}...` : text;
}
