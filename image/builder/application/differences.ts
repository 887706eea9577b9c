/** Finds the fields in which values differ. Pure. */

export interface Difference {
  readonly path: readonly string[];
  readonly first: unknown;
  readonly second: unknown;
}

export function differences(
  first: unknown,
  second: unknown,
  path: readonly string[] = [],
): readonly Difference[] {
  return varyingValues([first, second], path).map(({ path, values: [first, second] }) => ({
    path,
    first,
    second,
  }));
}

/** Returns the innermost fields that are not the same in all values, with their content in each. */
export function varyingValues(
  values: readonly unknown[],
  path: readonly string[] = [],
): readonly { readonly path: readonly string[]; readonly values: readonly unknown[] }[] {
  if (values.every((one) => Object.is(one, values[0]))) return [];
  if (!values.every((one) => typeof one === 'object' && one !== null)) return [{ path, values }];
  return [...new Set(values.flatMap(Object.keys))].flatMap((key) =>
    varyingValues(
      values.map((one) => Reflect.get(one, key)),
      [...path, key],
    ),
  );
}
