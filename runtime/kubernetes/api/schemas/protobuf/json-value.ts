/** The JSON values of Kubernetes objects, and functions for them. */

/** Integers beyond 2⁵³ are bigints, to keep them exact. */
export type JsonValue = null | boolean | number | bigint | string | readonly JsonValue[] | JsonObject;

export interface JsonObject {
  [name: string]: JsonValue | undefined;
}

export function isObject(value: unknown): value is JsonObject {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

/** Whether two values are equal, whatever the order of properties. */
export function isSameJson(a: unknown, b: unknown): boolean {
  if (a === b) return true;
  if (a === null || b === null || typeof a !== 'object' || typeof b !== 'object') return false;
  if (Array.isArray(a) !== Array.isArray(b)) return false;
  const [left, right] = [a as JsonObject, b as JsonObject];
  const names = Object.keys(left);
  return (
    names.length === Object.keys(right).length &&
    names.every((name) => Object.hasOwn(right, name) && isSameJson(left[name], right[name]))
  );
}

/** Sets a property whose name a client has chosen. Also works for `__proto__`. */
export function setOwn(object: JsonObject, name: string, value: JsonValue): void {
  if (name === '__proto__') {
    Object.defineProperty(object, name, { value, enumerable: true, configurable: true, writable: true });
  } else {
    object[name] = value;
  }
}

/** Compares like Go, by the UTF-8 bytes. JavaScript's order differs only for surrogates. */
export function compareAsBytes(a: string, b: string): number {
  if (/[\ud800-\udfff]/.test(a) || /[\ud800-\udfff]/.test(b))
    return Buffer.compare(Buffer.from(a), Buffer.from(b));
  return a < b ? -1 : a > b ? 1 : 0;
}

export function withoutUndefined<T extends object>(object: T): T {
  return Object.fromEntries(Object.entries(object).filter(([, value]) => value !== undefined)) as T;
}

/** Returns the same list if no item changes. */
export function mapItems(
  items: readonly JsonValue[],
  change: (item: JsonValue, index: number) => JsonValue,
): JsonValue {
  const changed = items.map(change);
  return changed.every((item, index) => item === items[index]) ? items : changed;
}

/** Removes the properties for which `change` returns undefined. Returns the same object if none changes. */
export function mapProperties(
  object: JsonObject,
  change: (name: string, item: JsonValue) => JsonValue | undefined,
): JsonObject {
  const kept: JsonObject = {};
  let isSame = true;
  for (const [name, item] of Object.entries(object)) {
    const value = change(name, item as JsonValue);
    if (value !== undefined) setOwn(kept, name, value);
    isSame &&= value === item;
  }
  return isSame ? object : kept;
}
