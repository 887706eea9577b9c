/**
 * Allocates values that must be unique, such as IP addresses and ports. The values are chosen at random. If
 * another object already has a chosen value, a new value is chosen. If another object has a value that the
 * client asked for, the request is refused.
 */
import type { ApiObject } from '../../api/objects/object-bytes.ts';
import { ApiError, invalid } from '../../api/status.ts';
import { ClaimsTakenError } from '../storage/object-store.ts';
import type { WriteDependencies } from './dependencies.ts';
import { normalized, type ServedKind } from './served-kind.ts';

/**
 * Limit on attempts to find free values. When one value is needed, this many attempts almost always find it,
 * even if only one value in fifty is free.
 */
const tries = 256;

/**
 * The unique values ("claims") chosen by the last attempt of a write. Values that turned out to belong to
 * another object are removed.
 */
export type FreeClaims = Set<string>;

/**
 * Returns the object with allocated values in all fields that need them.
 * @param free claims from an earlier attempt, which are used first. Afterwards, the set contains the claims
 *   of the returned object.
 */
export function allocated(
  kind: ServedKind,
  object: ApiObject,
  { random }: WriteDependencies,
  free: FreeClaims,
): ApiObject {
  const { allocate, claimsOf } = kind.strategy;
  const chosen = normalized(kind, allocate && ((open) => allocate(open, random, free)), object);
  free.clear();
  for (const claim of claimsOf?.(chosen) ?? []) free.add(claim);
  return chosen;
}

/**
 * Calls `write`, which allocates values and stores the object. If another object has one of the allocated
 * values, calls `write` again, up to `tries` times in total.
 * @param wanted returns the object as it was before values were allocated. Called only after `write` has
 *   failed
 * @throws ApiError
 */
export async function withAllocation<Result>(
  kind: ServedKind,
  name: string,
  write: (free: FreeClaims) => Promise<Result>,
  wanted: () => ApiObject,
): Promise<Result> {
  const free: FreeClaims = new Set();
  for (let number = 1; ; number += 1) {
    try {
      return await write(free);
    } catch (error) {
      if (!(error instanceof ClaimsTakenError)) throw error;
      for (const claim of error.claims) free.delete(claim);
      refuseRequestedValues(kind, name, wanted(), error.claims);
      if (number === tries) {
        throw new ApiError(
          'InternalError',
          `no free value was found for ${kind.resource.resource} "${name}": ${error.message}`,
        );
      }
    }
  }
}

function refuseRequestedValues(
  kind: ServedKind,
  name: string,
  wanted: ApiObject,
  taken: readonly string[],
): void {
  const { claimsOf, claimError } = kind.strategy;
  const options = claimsOf?.(wanted) ?? [];
  const errors = taken.filter((claim) => options.includes(claim)).map((claim) => claimError?.(wanted, claim));
  const known = errors.filter((error) => error !== undefined);
  if (known.length > 0) throw invalid(kind.resource, name, known);
}
