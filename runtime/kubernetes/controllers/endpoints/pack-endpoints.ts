/** Distributes the endpoints of a Service over slices, so that a change rewrites few of them. Pure. */
import type { Endpoint } from '../../api/schemas/generated/types/api-discovery-v1.ts';
import { isSame } from '../../apiserver/kinds/meta/field-checks.ts';

type Endpoints = readonly Endpoint[];

/** Clients read a whole slice after each change, so slices must not be large. */
const maxEndpoints = 100;

/**
 * @param before the endpoints in each existing slice
 * @returns the new endpoints of each existing slice, and then those of new slices. A slice without endpoints
 * is not needed any more.
 */
export function packEndpoints(before: readonly Endpoints[], wanted: Endpoints): readonly Endpoints[] {
  const left = new Map(wanted.map((endpoint) => [idOf(endpoint), endpoint]));
  const take = (ids: readonly string[]): Endpoints =>
    ids.flatMap((id) => {
      const endpoint = left.get(id);
      left.delete(id);
      return endpoint === undefined ? [] : [endpoint];
    });
  const packed = before.map((endpoints) => take(endpoints.map(idOf)));
  const positions = packed
    .map((kept, index) => ({ index, size: kept.length, isChanged: !isSame(kept, before[index]) }))
    .sort((a, b) => Number(b.isChanged) - Number(a.isChanged) || b.size - a.size);
  for (const { index, size, isChanged } of positions) {
    const room = maxEndpoints - size;
    // Add endpoints to an unchanged slice only if this avoids a new slice.
    if (left.size === 0 || (!isChanged && left.size > room)) continue;
    packed[index] = [...(packed[index] as Endpoints), ...take([...left.keys()].slice(0, room))];
  }
  while (left.size > 0) packed.push(take([...left.keys()].slice(0, maxEndpoints)));
  return packed;
}

/** Identifies an endpoint by its pod and address: a pod whose address has changed is a new endpoint. */
function idOf({ targetRef, addresses }: Endpoint): string {
  return `${targetRef?.uid} ${addresses[0]}`;
}
