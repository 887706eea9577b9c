/**
 * Raises the generation when metadata changes. Only some kinds need this: for example, the generation of a
 * deployment rises when its annotations change. Pure.
 */
import type { ObjectMeta } from '../../api/schemas/generated/types/meta-v1.ts';

interface WithMetadata {
  readonly metadata?: ObjectMeta | undefined;
}

/**
 * Returns the object with the old generation plus 1. If the spec changes in the same update, the handler sets
 * the same number, so the generation rises only once.
 */
export function withRaisedGeneration<T extends WithMetadata>(next: T, old: WithMetadata): T {
  const before = Number(old.metadata?.generation ?? 0);
  const generation = Math.min(before + 1, Number.MAX_SAFE_INTEGER);
  return { ...next, metadata: { ...next.metadata, generation } };
}
