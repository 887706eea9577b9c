/**
 * Remembers owners that do not exist, so that the server is not asked for the same owner again for each of
 * its dependents. UIDs are never reused, so an entry never becomes wrong.
 */
import type { ObjectRef } from '../../client/object-ref.ts';

/** Above this number of owners, the oldest one is forgotten. */
const maxKnownOwners = 500;

export interface AbsentOwners {
  readonly has: (ref: ObjectRef, uid: string) => boolean;
  readonly add: (ref: ObjectRef, uid: string) => void;
}

export function absentOwners(): AbsentOwners {
  const known = new Set<string>();
  return {
    has: (ref, uid) => known.has(keyOf(ref, uid)),
    add: (ref, uid) => {
      known.add(keyOf(ref, uid));
      const [oldest] = known;
      if (known.size > maxKnownOwners) known.delete(oldest as string);
    },
  };
}

/**
 * Returns the key of an owner. It includes the owner's place, because a reference can have the right UID and
 * a wrong name.
 */
function keyOf({ group, version, resource, namespace, name }: ObjectRef, uid: string): string {
  return [group, version, resource, namespace, name, uid].join('/');
}
