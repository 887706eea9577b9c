/**
 * Limits the number of items in an object. An empty container has three bytes in a body, but its defaults and
 * errors take kilobytes. Pure.
 */
import type { ApiObject } from '../../api/objects/object-bytes.ts';
import { ApiError } from '../../api/status.ts';
import type { ServedKind } from './served-kind.ts';

/** Each field and list item weighs 1, but an object in a list weighs 10. A heavier object is refused. */
const maxWeight = 250_000;

/**
 * Custom resources have the budgets of their schemas, so only their metadata counts.
 * @param stored stays changeable even if it is above the limits
 * @throws ApiError (413)
 */
export function checkWeight({ type }: ServedKind, object: ApiObject, stored?: ApiObject): void {
  const weight = weightOf(type === null ? object.metadata : object);
  if (weight > maxWeight && weight > weightOf(type === null ? stored?.metadata : stored))
    throw new ApiError(
      'RequestEntityTooLarge',
      'the object has too many fields and list items (at most 250,000, and an object in a list counts as 10): split it',
    );
}

function weightOf(value: unknown): number {
  if (typeof value !== 'object' || value === null) return 0;
  const isList = Array.isArray(value);
  let weight = 0;
  for (const item of isList ? value : Object.values(value))
    weight += (isList && typeof item === 'object' ? 10 : 1) + weightOf(item);
  return weight;
}
