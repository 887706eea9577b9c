/** Rules for metadata that only some kinds have. Pure. */
import type { ObjectMeta } from '../../api/schemas/generated/types/meta-v1.ts';

interface WithMetadata {
  readonly metadata?: ObjectMeta | undefined;
}

/**
 * Returns the object with the old generation plus 1, for kinds whose generation also rises when their
 * metadata changes. If the spec changes in the same update, the handler sets the same number, so it rises
 * only once.
 */
export function withRaisedGeneration<T extends WithMetadata>(next: T, old: WithMetadata): T {
  const before = Number(old.metadata?.generation ?? 0);
  const generation = Math.min(before + 1, Number.MAX_SAFE_INTEGER);
  return { ...next, metadata: { ...next.metadata, generation } };
}

const all = ['labels', 'annotations', 'finalizers', 'ownerReferences'] as const;

/**
 * Makes a status update keep the old metadata. Only a few kinds use this function. For the other kinds, a
 * status update may also change metadata, and clients of kube-apiserver rely on that behaviour.
 * (k8s.io/apimachinery/pkg/apis/meta/v1, ResetObjectMetaForStatus)
 */
export function keepMetadata<T extends WithMetadata>(next: T, old: T): T {
  return withOld(next, old, all);
}

export function keepLabels<T extends WithMetadata>(next: T, old: T): T {
  return withOld(next, old, ['labels']);
}

export function keepOwners<T extends WithMetadata>(next: T, old: T): T {
  return withOld(next, old, ['ownerReferences']);
}

function withOld<T extends WithMetadata>(next: T, old: T, names: readonly (keyof ObjectMeta)[]): T {
  const before = old.metadata ?? {};
  const others = Object.entries(next.metadata ?? {}).filter(([name]) => !names.some((one) => one === name));
  const kept = names.filter((name) => before[name] !== undefined).map((name) => [name, before[name]]);
  return { ...next, metadata: { ...Object.fromEntries(others), ...Object.fromEntries(kept) } };
}
