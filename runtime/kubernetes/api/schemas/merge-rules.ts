/**
 * Determines how server-side apply merges a field that several managers set. The rule depends on
 * the field's type. Kubernetes derives the same rules from OpenAPI for its library structured-merge-diff.
 */
import type { ApiField } from './registry.ts';

export type MergeRule =
  /** The value has one set of owners, and is replaced as a whole. */
  | { readonly kind: 'atomic' }
  /** Each field or key has its own owners. */
  | { readonly kind: 'granular' }
  /** A list in which each value has its own owners. */
  | { readonly kind: 'set' }
  /** A list of objects that are identified by these fields. */
  | { readonly kind: 'associative'; readonly keys: readonly string[] };

export function mergeRule(field: ApiField): MergeRule {
  if (field.shape === 'list') return listRule(field);
  if (field.shape === 'map') return { kind: field.mapType === 'atomic' ? 'atomic' : 'granular' };
  // Among the types with a special encoding, only `fields` (a field set of server-side apply) counts as an
  // object in Kubernetes. Embedded JSON is atomic.
  if (field.of.kind === 'special') return { kind: field.of.special === 'fields' ? 'granular' : 'atomic' };
  if (field.of.kind === 'scalar') return { kind: 'atomic' };
  return { kind: field.mapType === 'atomic' || field.of.type.isAtomic ? 'atomic' : 'granular' };
}

/** Older types define only a patch strategy, so their rule is derived from that strategy. */
function listRule({ listType, listMapKeys, patchStrategy, patchMergeKey }: ApiField): MergeRule {
  if (listType === 'map') return { kind: 'associative', keys: listMapKeys ?? [] };
  if (listType !== undefined) return { kind: listType };
  if (patchStrategy === undefined || !patchStrategy.split(',').includes('merge')) return { kind: 'atomic' };
  return patchMergeKey === undefined ? { kind: 'set' } : { kind: 'associative', keys: [patchMergeKey] };
}
