/**
 * Raises the generation for metadata changes. Only some kinds do this: a deployment, for example, counts
 * changed annotations. Pure.
 */
import type { ObjectMeta } from '../apiserver/schemas/generated/types/meta-v1.ts';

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
