/** The errors of custom resources, and the paths and numbers in them. The path of the root is empty. */

import { shortPath } from '../../../api/objects/short-path.ts';
import { stringifyJson } from '../../../api/schemas/json-text.ts';
import type { JsonValue } from '../../../api/schemas/protobuf/json-value.ts';
import { isObject } from '../../../api/schemas/protobuf/json-value.ts';
import type { FieldError } from '../../../api/status.ts';
import {
  duplicate,
  forbiddenField,
  invalidValue,
  notSupported,
  required,
  tooLong,
  tooMany,
} from '../../kinds/field-errors.ts';
import type { Schema } from './schema.ts';
import { itemsOf, propertyOf, valuesOf } from './schema.ts';

/** In messages of kube-apiserver, `<nil>` is the path of the root. */
function placed(field: string): string {
  return field === '' ? '<nil>' : field;
}

export function invalidAt(field: string, value: unknown, why: string): FieldError {
  return invalidValue(placed(field), value, why);
}

export function requiredAt(field: string, why = ''): FieldError {
  return required(placed(field), why);
}

export function forbiddenAt(field: string, why: string): FieldError {
  return forbiddenField(placed(field), why);
}

export function duplicateAt(field: string, value: unknown): FieldError {
  return duplicate(placed(field), value);
}

export function tooLongAt(field: string, most: number): FieldError {
  return tooLong(placed(field), most);
}

export function tooManyAt(field: string, count: number, most: number): FieldError {
  return tooMany(placed(field), count, most);
}

/** @param known the allowed values */
export function notOneOf(field: string, value: unknown, known: readonly unknown[]): FieldError {
  const words = known.map((one) => (typeof one === 'string' ? one : stringifyJson(one as object)));
  return notSupported(placed(field), value, words);
}

/** Returns the path of a property, such as `spec.name`. */
export function below(field: string, name: string): string {
  return shortPath(field === '' ? name : `${field}.${name}`);
}

/** Returns the path of a list item or of a map value, such as `list[0]`. */
export function within(field: string, key: string | number): string {
  return shortPath(`${field}[${key}]`);
}

/** Formats numbers like Go's `%v`. */
export function formatGoFloat(value: number): string {
  const exponent = value === 0 ? 0 : Math.floor(Math.log10(Math.abs(value)));
  if (exponent >= -4 && exponent < 21) return String(value);
  return value.toExponential().replace(/e([+-])(\d)$/, 'e$10$2');
}

/** Calls `check` for each item or property of the value that has a schema. */
export function checkParts(
  value: JsonValue,
  schema: Schema,
  path: string,
  check: (part: JsonValue, schema: Schema, path: string) => readonly FieldError[],
): readonly FieldError[] {
  if (Array.isArray(value)) {
    const items = itemsOf(schema);
    return items === null ? [] : value.flatMap((item, index) => check(item, items, within(path, index)));
  }
  if (!isObject(value)) return [];
  return Object.entries(value).flatMap(([name, item]) => {
    const property = propertyOf(schema, name);
    if (property !== null) return check(item as JsonValue, property, below(path, name));
    const values = valuesOf(schema);
    return values === null ? [] : check(item as JsonValue, values, within(path, name));
  });
}
