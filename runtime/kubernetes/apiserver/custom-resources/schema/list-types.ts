/**
 * Refuses duplicate items in lists of the types `set` and `map`.
 * (k8s.io/apiextensions-apiserver/pkg/apiserver/schema/listtype) Pure.
 */
import { isObject, type JsonValue } from '../../../api/schemas/protobuf/json-value.ts';
import type { FieldError } from '../../../api/status.ts';
import { checkParts, duplicateAt, invalidAt, within } from './faults.ts';
import { listKeysOf, listTypeOf, type Schema } from './schema.ts';

/** @param path the path of the value; '' at the root */
export function checkLists(value: JsonValue, schema: Schema, path: string): readonly FieldError[] {
  const ofParts = checkParts(value, schema, path, checkLists);
  return Array.isArray(value) ? [...checkOne(value, schema, path), ...ofParts] : ofParts;
}

function checkOne(items: readonly JsonValue[], schema: Schema, path: string): readonly FieldError[] {
  const type = listTypeOf(schema);
  if (type === 'set') return repeated(items).map((index) => duplicateAt(within(path, index), items[index]));
  if (type !== 'map') return [];
  const odd = items.findIndex((item) => item !== null && !isObject(item));
  if (odd >= 0)
    return [invalidAt(within(path, odd), items[odd], 'must be an object for an array of list-type map')];
  const keys = items.map((item) => keysOf(item, listKeysOf(schema)));
  return repeated(keys).map((index) => duplicateAt(within(path, index), keys[index]));
}

function keysOf(item: JsonValue, names: readonly string[]): JsonValue {
  if (!isObject(item)) return {};
  return Object.fromEntries(
    names.filter((name) => Object.hasOwn(item, name)).map((name) => [name, item[name]]),
  );
}

/** The index of the second occurrence of each value that occurs more than once. */
function repeated(values: readonly JsonValue[]): readonly number[] {
  const counts = new Map<string, number>();
  return values.flatMap((value, index) => {
    const key = canonical(value);
    const count = (counts.get(key) ?? 0) + 1;
    counts.set(key, count);
    return count === 2 ? [index] : [];
  });
}

/** Equal JSON gives equal text, whatever the order of properties. */
function canonical(value: JsonValue): string {
  if (Array.isArray(value)) return `[${value.map(canonical).join(',')}]`;
  if (isObject(value)) {
    const entries = Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1));
    return `{${entries.map(([name, item]) => `${JSON.stringify(name)}:${canonical(item as JsonValue)}`).join(',')}}`;
  }
  return typeof value === 'string' ? JSON.stringify(value) : String(value);
}
