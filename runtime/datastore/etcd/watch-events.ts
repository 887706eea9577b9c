/**
 * Prepares changes for an etcd client: applies the client's filters, splits large batches if the client
 * accepts fragments, and encodes the events.
 */
import type { Change } from '../state-machine/model.ts';
import { eventFrom } from './from-model.ts';
import { codec } from './messages.ts';

const events = codec('Event');
const filterPut = 0;
const filterDelete = 1;
/**
 * Maximum size of the keys and values in one fragment. A change that exceeds this size is sent alone in one
 * fragment.
 */
const fragmentBytes = 1536 * 1024;

/** Whether the client's filters exclude this change. */
export function isFiltered(change: Change, filters: readonly number[]): boolean {
  return filters.includes(change.type === 'put' ? filterPut : filterDelete);
}

export function splitBySize(changes: readonly Change[]): readonly (readonly Change[])[] {
  const parts: Change[][] = [[]];
  let size = 0;
  for (const change of changes) {
    const bytes = change.key.length + change.value.length + (change.previous?.value.length ?? 0);
    if (size > 0 && size + bytes > fragmentBytes) {
      parts.push([]);
      size = 0;
    }
    parts.at(-1)!.push(change);
    size += bytes;
  }
  return parts;
}

const encodedEvents = new WeakMap<Change, Uint8Array>();

/** Encodes a change only once, even if a thousand watchers receive it. */
export function encodeEvent(change: Change): Uint8Array {
  let encoded = encodedEvents.get(change);
  if (encoded === undefined) {
    encoded = events.encode(eventFrom(change));
    encodedEvents.set(change, encoded);
  }
  return encoded;
}
