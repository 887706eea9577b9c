/** Reads and writes declared records (`base/records/record.ts`) among the cluster's own keys. */

import type { StoredRecord } from '../base/records/record.ts';
import type { Comparison } from '../datastore/state-machine/model.ts';
import { type PutOperation, prefixEnd } from '../datastore/state-machine/model.ts';
import type { StateView } from '../datastore/state-machine/reading.ts';

/** No key of a user begins like this. */
export const ownPrefix = '\u0000trivet/';

const text = new TextEncoder();

/** @param id replaces the capitals at the end of the place, as in `nodes/ID` */
export function keyOf({ place }: Pick<StoredRecord<unknown>, 'place'>, id = ''): Uint8Array {
  if (!('datastore' in place)) throw new Error('The record is not in the datastore.');
  return text.encode(ownPrefix + place.datastore.replace(/[A-Z]+$/, () => id));
}

/** @throws RecordError */
export function readRecord<Value, Empty>(
  view: Pick<StateView, 'get'>,
  record: StoredRecord<Value, Empty>,
  id?: string,
): Value | Empty {
  return record.decode(view.get(keyOf(record, id))?.value);
}

/** The range of all keys of a record whose place ends with capitals. */
export function rangeOf(record: Pick<StoredRecord<unknown>, 'place'>) {
  const key = keyOf(record);
  return { key, end: prefixEnd(key) };
}

/** Returns all values of such a record, sorted by key, and without those that count as null. */
export function readRecords<Value>(
  view: Pick<StateView, 'items'>,
  record: StoredRecord<Value, null>,
): Value[] {
  return view.items(rangeOf(record)).flatMap(({ value }) => {
    const one = record.decode(value);
    return one === null ? [] : [one];
  });
}

export function bytesOf<Value, Empty>(record: StoredRecord<Value, Empty>, value: Value): Uint8Array {
  return text.encode(record.encode(value));
}

export function putRecord<Value, Empty>(
  record: StoredRecord<Value, Empty>,
  value: Value,
  id?: string,
): PutOperation {
  return { operation: 'put', key: keyOf(record, id), value: bytesOf(record, value) };
}

/** The condition that nobody has written the key since this node's copy of it. */
export function unchanged(view: Pick<StateView, 'get'>, key: Uint8Array): Comparison {
  return { target: 'modifyRevision', key, is: view.get(key)?.modifyRevision ?? 0 };
}
