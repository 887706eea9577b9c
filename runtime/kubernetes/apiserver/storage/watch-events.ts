/**
 * Converts a change in the store to the event for a watch of selected objects. An object that begins to match
 * is reported as added, and one that no longer matches as deleted. Pure.
 */
import type { Change } from '../../../datastore/state-machine/model.ts';

/**
 * `bytes` are encoded as in the store, but the object is in the served version: `watchObjects` converts each
 * change before it calls `toEvent`. `revision` is the revision of the change, even for a deletion. Clients
 * see that revision as the resource version of the object.
 */
export interface ObjectEvent {
  readonly type: 'ADDED' | 'MODIFIED' | 'DELETED';
  readonly bytes: Uint8Array;
  readonly revision: number;
}

/** Whether the object with these bytes (see `ObjectEvent`) is selected. */
export type Selects = (bytes: Uint8Array) => boolean;

/**
 * @param change must come from a watch that also requested the previous versions
 * @param selects null if all objects are selected, so that none has to be decoded
 * @returns null if the change is not visible to the watch; 'lost' if the event needs the previous version,
 *   which has been compacted
 */
export function toEvent(change: Change, selects: Selects | null): ObjectEvent | null | 'lost' {
  const revision = change.modifyRevision;
  const before = change.previous?.value ?? null;
  if (change.type === 'delete') {
    if (before === null) return 'lost';
    return selects === null || selects(before) ? { type: 'DELETED', bytes: before, revision } : null;
  }
  const isNew = change.version === 1;
  if (!isNew && before === null && selects !== null) return 'lost';
  const wasSeen = !isNew && (selects === null || selects(before as Uint8Array));
  const isSeen = selects === null || selects(change.value);
  if (isSeen) return { type: wasSeen ? 'MODIFIED' : 'ADDED', bytes: change.value, revision };
  // An object that no longer matches is reported in its last matching state, with the revision of the change.
  return wasSeen ? { type: 'DELETED', bytes: before as Uint8Array, revision } : null;
}
