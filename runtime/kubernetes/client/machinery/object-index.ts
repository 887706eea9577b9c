/** The objects that an informer knows, by key and by namespace. */

import type { ApiObject, Typed } from '../../api/objects/object-bytes.ts';
import { keyOf } from '../object-ref.ts';

/** Read access to the objects of an informer. They are shared, so callers must not change them. */
export interface Lister<Type = unknown> {
  /** @param namespace '' for objects without a namespace */
  readonly get: (namespace: string, name: string) => Typed<Type> | null;
  readonly byKey: (key: string) => Typed<Type> | null;
  readonly all: () => readonly Typed<Type>[];
  readonly inNamespace: (namespace: string) => readonly Typed<Type>[];
}

export interface ObjectIndex {
  readonly lister: Lister;
  /** @returns the previous object */
  readonly put: (object: ApiObject) => ApiObject | null;
  readonly remove: (key: string) => ApiObject | null;
}

export function objectIndex(): ObjectIndex {
  const byKey = new Map<string, ApiObject>();
  const byNamespace = new Map<string, Map<string, ApiObject>>();
  const get = (key: string): ApiObject | null => byKey.get(key) ?? null;
  return {
    lister: {
      get: (namespace, name) => get(keyOf({ metadata: { namespace, name } })),
      byKey: get,
      all: () => [...byKey.values()],
      inNamespace: (namespace) => [...(byNamespace.get(namespace)?.values() ?? [])],
    },
    put: (object) => {
      const key = keyOf(object);
      const before = get(key);
      byKey.set(key, object);
      const { namespace = '' } = object.metadata;
      const others = byNamespace.get(namespace) ?? new Map<string, ApiObject>();
      byNamespace.set(namespace, others.set(key, object));
      return before;
    },
    remove: (key) => {
      const before = get(key);
      if (before === null) return null;
      byKey.delete(key);
      const { namespace = '' } = before.metadata;
      const others = byNamespace.get(namespace);
      others?.delete(key);
      if (others?.size === 0) byNamespace.delete(namespace);
      return before;
    },
  };
}
