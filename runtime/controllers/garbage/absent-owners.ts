/**
 * Remembers owners that do not exist, so that the server is not asked for the same owner again for each of
 * its dependents. UIDs are never reused, so an entry never becomes wrong.
 */
import type { ObjectPlace } from '../client/places.ts';

/** Above this number of owners, the oldest one is forgotten. */
const maxKnownOwners = 500;

export interface AbsentOwners {
  readonly has: (place: ObjectPlace, uid: string) => boolean;
  readonly add: (place: ObjectPlace, uid: string) => void;
}

export function absentOwners(): AbsentOwners {
  const known = new Set<string>();
  return {
    has: (place, uid) => known.has(keyOf(place, uid)),
    add: (place, uid) => {
      known.add(keyOf(place, uid));
      const [oldest] = known;
      if (known.size > maxKnownOwners) known.delete(oldest as string);
    },
  };
}

/**
 * Returns the key of an owner. It includes the owner's place, because a reference can have the right UID and
 * a wrong name.
 */
function keyOf({ group, version, resource, namespace, name }: ObjectPlace, uid: string): string {
  return [group, version, resource, namespace, name, uid].join('/');
}
