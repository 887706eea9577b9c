/** The objects that an informer knows, by key, by namespace, and by further terms. */

import type { ApiObject, Typed } from '../../api/objects/object-bytes.ts';
import { keyOf } from '../object-ref.ts';

/** Read access to the objects of an informer. They are shared, so callers must not change them. */
export interface Lister<Type = unknown> {
  /** @param namespace '' for objects without a namespace */
  readonly get: (namespace: string, name: string) => Typed<Type> | null;
  readonly byKey: (key: string) => Typed<Type> | null;
  readonly all: () => readonly Typed<Type>[];
  readonly inNamespace: (namespace: string) => readonly Typed<Type>[];
  /** The first call builds the index, which then follows all changes. So always pass the same function. */
  index(indexer: Indexer<Type>, namespace: string): ReadonlyMap<string, ReadonlyMap<string, Typed<Type>>>;
}

/** Returns the terms under which an object is found. Must not throw. */
export type Indexer<Type = unknown> = (object: Typed<Type>) => readonly string[];

/** Objects by term and key. */
type Terms = Map<string, Map<string, ApiObject>>;

/** Returns a lister of objects that never change. */
export function listerOf<Type>(objects: readonly Typed<Type>[]): Lister<Type> {
  const { lister, put } = objectIndex();
  for (const object of objects) put(object);
  return lister as Lister<Type>;
}

export function objectIndex() {
  const byKey = new Map<string, ApiObject>();
  const byNamespace = new Map<string, Map<string, ApiObject>>();
  const get = (key: string): ApiObject | null => byKey.get(key) ?? null;
  const indexes = new Map<string, Map<Indexer, Terms>>();
  const index: Lister['index'] = (indexer, namespace) => {
    const known = indexes.get(namespace)?.get(indexer);
    if (known !== undefined) return known;
    const [terms, objects] = [new Map(), byNamespace.get(namespace)];
    if (objects === undefined) return terms;
    for (const [key, object] of objects) update(terms, indexer, key, null, object);
    indexes.set(namespace, (indexes.get(namespace) ?? new Map()).set(indexer, terms));
    return terms;
  };
  const lister: Lister = {
    get: (namespace, name) => get(keyOf({ metadata: { namespace, name } })),
    byKey: get,
    index,
    all: () => [...byKey.values()],
    inNamespace: (namespace) => [...(byNamespace.get(namespace)?.values() ?? [])],
  };
  return {
    lister,
    /** @returns the previous object */
    put: (object: ApiObject): ApiObject | null => {
      const key = keyOf(object);
      const before = get(key);
      byKey.set(key, object);
      const { namespace = '' } = object.metadata;
      const others = byNamespace.get(namespace) ?? new Map<string, ApiObject>();
      byNamespace.set(namespace, others.set(key, object));
      for (const [indexer, terms] of indexes.get(namespace) ?? [])
        update(terms, indexer, key, before, object);
      return before;
    },
    remove: (key: string): ApiObject | null => {
      const before = get(key);
      if (before === null) return null;
      byKey.delete(key);
      const { namespace = '' } = before.metadata;
      const others = byNamespace.get(namespace);
      others?.delete(key);
      for (const [indexer, terms] of indexes.get(namespace) ?? []) update(terms, indexer, key, before, null);
      if (others?.size === 0) for (const map of [byNamespace, indexes]) map.delete(namespace);
      return before;
    },
  };
}

/** An object keeps its position under the terms that it keeps. */
function update(
  terms: Terms,
  indexer: Indexer,
  key: string,
  old: ApiObject | null,
  next: ApiObject | null,
): void {
  const wanted = new Set(next && indexer(next));
  for (const term of old ? indexer(old) : []) {
    if (wanted.has(term)) continue;
    terms.get(term)?.delete(key);
    if (terms.get(term)?.size === 0) terms.delete(term);
  }
  for (const term of wanted) terms.set(term, (terms.get(term) ?? new Map()).set(key, next));
}
