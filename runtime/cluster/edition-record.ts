/**
 * The edition of the cluster's defaults (`config/editions.ts`) in the datastore. It has a key of its own,
 * because members of earlier versions warn about settings that they do not know.
 */

import { newestEdition, parseEdition } from '../config/editions.ts';
import type { StateView } from '../datastore/state-machine/reading.ts';
import { ownPrefix, predecessorsKey } from './members/roster.ts';

const text = new TextEncoder();
export const editionKey = text.encode(`${ownPrefix}edition`);

export interface StoredRecord {
  readonly key: Uint8Array;
  readonly value: Uint8Array;
}

export function readEdition(view: StateView): number {
  const stored = view.get(editionKey);
  return parseEdition(stored === null ? null : Buffer.from(stored.value).toString('utf8'));
}

/** Returns the founder's record. A cluster that continues with earlier data is not new, and gets none. */
export function foundingEdition(view: StateView): readonly StoredRecord[] {
  if (view.get(predecessorsKey) !== null) return [];
  return [{ key: editionKey, value: text.encode(String(newestEdition)) }];
}
