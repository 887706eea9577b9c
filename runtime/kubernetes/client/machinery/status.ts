/** Compares the status of objects. Pure. */
import { isDeepStrictEqual } from 'node:util';

/** Whether two statuses are equal. A missing number is 0, and a missing list is empty. */
export function isSameStatus(a: unknown, b: unknown): boolean {
  return isDeepStrictEqual(withoutDefaults(a), withoutDefaults(b));
}

function withoutDefaults(status: unknown): object {
  const fields = Object.entries((status ?? {}) as object).filter(
    // Without this number, it is unknown how many pods are terminating.
    ([name, value]) => !isDefault(value) || (name === 'terminatingReplicas' && value === 0),
  );
  return Object.fromEntries(fields);
}

function isDefault(value: unknown): boolean {
  return value === undefined || value === null || value === 0 || (Array.isArray(value) && value.length === 0);
}
