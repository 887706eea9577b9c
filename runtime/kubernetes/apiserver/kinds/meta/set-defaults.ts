/**
 * Helpers that fill in defaults. The objects are normalized (see `ServedKind.normalize`), so empty fields are
 * usually absent. Pure.
 */

/**
 * Returns the object with the defaults for fields that are absent, null or ''. Returns the same object if no
 * field needs its default.
 */
export function withDefaults<T extends object>(object: T, defaults: Partial<T>): T {
  const missing = Object.entries(defaults).filter(([name, value]) => {
    const own = (object as Record<string, unknown>)[name];
    return value !== undefined && (own === undefined || own === null || own === '');
  });
  return missing.length === 0 ? object : { ...object, ...Object.fromEntries(missing) };
}

/** Returns the object with some of its fields changed. Absent fields stay absent. */
export function withChanged<T extends object>(
  object: T,
  changes: { readonly [K in keyof T]?: (value: NonNullable<T[K]>) => T[K] },
): T {
  const changed: Partial<T> = {};
  for (const name of Object.keys(changes) as (keyof T)[]) {
    const value = object[name];
    if (value !== undefined && value !== null) changed[name] = changes[name]!(value);
  }
  return { ...object, ...changed };
}

/** Returns a function that applies `change` to each item of a list. */
export function each<T>(change: (item: T) => T): (items: readonly T[]) => readonly T[] {
  return (items) => items.map(change);
}

/** Removes the fields of features that are off by default. Returns the same object if it has none. */
export function withoutDisabled<T extends object>(object: T, ...names: NoInfer<keyof T>[]): T {
  if (!names.some((name) => name in object)) return object;
  const kept = { ...object };
  for (const name of names) delete kept[name];
  return kept;
}

/** Like `withDefaults`, but an empty string stays, so that the check refuses it. */
export function overDefaults<T extends object>(object: T | undefined, defaults: T): T {
  const set = Object.entries(object ?? {}).filter(([, value]) => value !== undefined && value !== null);
  return { ...defaults, ...Object.fromEntries(set) };
}
