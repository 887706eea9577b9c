/** Looks up in the store the objects that service account tokens are bound to. */

import { type ApiObject, decodeFromStore } from '../../api/objects/object-bytes.ts';
import type { BoundObjects } from '../authentication/bound-objects.ts';
import type { Kinds } from '../handlers/kinds.ts';
import { storageKeyOf } from '../handlers/served-kind.ts';

export function readBoundObjects(kinds: Kinds): BoundObjects {
  return {
    serviceAccount: (namespace, name) => read(kinds, 'serviceaccounts', namespace, name),
    pod: (namespace, name) => read(kinds, 'pods', namespace, name),
    secret: (namespace, name) => read(kinds, 'secrets', namespace, name),
    node: (name) => read(kinds, 'nodes', '', name),
  };
}

async function read(
  kinds: Kinds,
  name: string,
  namespace: string,
  objectName: string,
): Promise<ApiObject | null> {
  const resource = kinds.resource({ group: '', version: 'v1', resource: name });
  // The names come from tokens. Refuse a name with a slash, because it could lead to the key of another
  // object. Refuse an empty name, because no object has one.
  const isValidKey = objectName !== '' && ![namespace, objectName].some((part) => part.includes('/'));
  if (resource === null || !isValidKey) return null;
  const kind = kinds.served(resource);
  const stored = await kind.objects.get(storageKeyOf(kind, namespace, objectName));
  return stored === null ? null : decodeFromStore(stored.bytes, stored.revision);
}
