/**
 * Reads values from objects that have not been validated. A missing value, or one of another type, gives an
 * empty result. Pure.
 */

export type Reader = Readonly<Record<string, unknown>>;

/** The object at a path; empty if there is none. */
export function objectAt(value: unknown, ...path: readonly string[]): Reader {
  const found = valueAt(value, path);
  return typeof found === 'object' && found !== null && !Array.isArray(found) ? (found as Reader) : {};
}

/** The list at a path; empty if there is none. */
export function listAt(value: unknown, ...path: readonly string[]): readonly unknown[] {
  const found = valueAt(value, path);
  return Array.isArray(found) ? found : [];
}

/** The strings in the list at a path. */
export function stringsAt(value: unknown, ...path: readonly string[]): readonly string[] {
  return listAt(value, ...path).filter((item) => typeof item === 'string');
}

/** The entries with string values of the map at a path, such as labels. */
export function textEntriesAt(
  value: unknown,
  ...path: readonly string[]
): readonly (readonly [string, string])[] {
  return Object.entries(objectAt(value, ...path)).flatMap(([key, item]) =>
    typeof item === 'string' ? [[key, item] as const] : [],
  );
}

/** The string at a path; '' if there is none. */
export function stringAt(value: unknown, ...path: readonly string[]): string {
  const found = valueAt(value, path);
  return typeof found === 'string' ? found : '';
}

/** The number at a path; 0 if there is none. */
export function numberAt(value: unknown, ...path: readonly string[]): number {
  const found = valueAt(value, path);
  return typeof found === 'number' ? found : 0;
}

/** The boolean at a path; null if there is none, because a missing value does not always mean false. */
export function booleanAt(value: unknown, ...path: readonly string[]): boolean | null {
  const found = valueAt(value, path);
  return typeof found === 'boolean' ? found : null;
}

/** Whether there is a value other than null at the path. */
export function isSet(value: unknown, ...path: readonly string[]): boolean {
  const found = valueAt(value, path);
  return found !== undefined && found !== null;
}

function valueAt(value: unknown, path: readonly string[]): unknown {
  let at = value;
  for (const key of path) {
    if (typeof at !== 'object' || at === null || !Object.hasOwn(at, key)) return undefined;
    at = (at as Reader)[key];
  }
  return at;
}
