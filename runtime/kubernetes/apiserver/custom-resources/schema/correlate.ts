/**
 * Finds the old value that corresponds to a part of the new object: properties correspond by name, and list
 * items by their keys if the schema defines any. (k8s.io/apiserver/pkg/cel/common/equality.go) Pure.
 */
import { isObject, type JsonValue } from '../../../api/schemas/protobuf/json-value.ts';
import { listKeysOf, listTypeOf, propertyOf, type Schema } from './schema.ts';

/** Returns undefined if no old value corresponds. */
export function oldProperty(old: JsonValue | undefined, name: string): JsonValue | undefined {
  if (!isObject(old) || !Object.hasOwn(old, name)) return undefined;
  return old[name];
}

/**
 * Returns a function that finds the old item for an item of the new list. Returns null if the schema defines
 * no keys, or if there is no old list.
 */
export function oldItems(
  old: JsonValue | undefined,
  schema: Schema,
): ((item: JsonValue) => JsonValue | undefined) | null {
  if (listTypeOf(schema) !== 'map' || !Array.isArray(old)) return null;
  const byKey = new Map(old.map((item) => [keyOf(item as JsonValue, schema), item as JsonValue]));
  return (item) => byKey.get(keyOf(item, schema));
}

function keyOf(item: JsonValue, schema: Schema): string {
  if (!isObject(item)) return '';
  const items = schema.items as Schema;
  const values = listKeysOf(schema).map((key) => item[key] ?? propertyOf(items, key)?.default ?? null);
  return values.map((value) => `${typeof value}:${String(value)}`).join('\0');
}
