/**
 * Reads objects for the admission plugins. After their first use, most resources are mirrored in memory,
 * because the plugins read the same objects again and again.
 */

import type { Store } from '../../datastore/store.ts';
import { type ApiObject, decodeFromStore } from '../../kubernetes/api/objects/object-bytes.ts';
import { type ReadResource, type Reads, readResources } from '../../kubernetes/apiserver/admission/reads.ts';
import type { Kinds } from '../../kubernetes/apiserver/handlers/kinds.ts';
import { type Mirror, mirrorObjects } from '../../kubernetes/apiserver/storage/mirror.ts';
import { ObjectStore } from '../../kubernetes/apiserver/storage/object-store.ts';

export interface StoredReads extends Reads {
  readonly close: () => void;
}

interface Followed {
  readonly mirror: Mirror;
  /** The objects by `NAMESPACE/NAME`, or by `NAME` if the resource has no namespaces. */
  readonly objects: Map<string, ApiObject>;
  readonly stored: ObjectStore;
}

/** These resources are not mirrored in memory, because they have many objects and are rarely needed. */
const notFollowed: ReadonlySet<ReadResource> = new Set([
  'pods',
  'nodes',
  'services',
  'claims',
  'volumes',
  'deployments',
  'daemonSets',
  'statefulSets',
]);

export function readStored(store: Store, kinds: Kinds): StoredReads {
  const followed = new Map<ReadResource, Followed>();
  const storedAt = (resource: ReadResource): ObjectStore =>
    new ObjectStore({ store, prefix: prefixOf(kinds, resource) });
  const follow = async (resource: ReadResource): Promise<Followed> => {
    const known = followed.get(resource) ?? begin(store, prefixOf(kinds, resource));
    followed.set(resource, known);
    await known.mirror.ready;
    return known;
  };
  return {
    get: async (resource, namespace, name) => {
      if (name === '' || name.includes('/')) return null;
      const key = namespace === '' ? name : `${namespace}/${name}`;
      const source = notFollowed.has(resource) ? null : await follow(resource);
      const known = source?.objects.get(key);
      if (known !== undefined) return known;
      const found = await (source?.stored ?? storedAt(resource)).get(key);
      return found === null ? null : decodeFromStore(found.bytes, found.revision);
    },
    list: async (resource, namespace) => {
      const below = namespace === '' ? '' : `${namespace}/`;
      if (notFollowed.has(resource)) {
        const { items } = await storedAt(resource).list(below, { kind: 'newest', limit: 0 });
        return items.map(({ bytes, revision }) => decodeFromStore(bytes, revision));
      }
      const { objects } = await follow(resource);
      const found = [...objects.keys()].filter((key) => key.startsWith(below)).sort();
      return found.map((key) => objects.get(key) as ApiObject);
    },
    close: () => {
      for (const { mirror } of followed.values()) mirror.close();
    },
  };
}

function begin(store: Store, prefix: string): Followed {
  const objects = new Map<string, ApiObject>();
  const keyOf = ({ metadata: { namespace = '', name = '' } }: ApiObject): string =>
    namespace === '' ? name : `${namespace}/${name}`;
  const mirror = mirrorObjects(store, prefix, {
    onPut: (object) => void objects.set(keyOf(object), object),
    onRemove: (object) => void objects.delete(keyOf(object)),
  });
  return { mirror, objects, stored: new ObjectStore({ store, prefix }) };
}

function prefixOf(kinds: Kinds, resource: ReadResource): string {
  const storage = kinds.resource(readResources[resource])?.storage;
  if (storage === undefined || storage === null) throw new Error(`${resource} is not served`);
  return storage.prefix;
}
