/** Reads and writes the own keys of `base/previous-release.ts`. */
import { editionName, lastEdition, parseEdition, previousReleaseMark } from '../base/previous-release.ts';
import type { PutOperation } from '../datastore/state-machine/model.ts';
import type { StateView } from '../datastore/state-machine/reading.ts';
import type { MemberContext } from './member-context.ts';
import { predecessorsKey } from './members/roster.ts';
import { ownPrefix } from './own-records.ts';

export const editionKey = Buffer.from(ownPrefix + editionName);

export function readEdition(view: StateView): number {
  return parseEdition(view.get(editionKey)?.value);
}

/** A cluster that continues with earlier data keeps the edition of that data. */
export function foundingEdition(view: StateView): readonly PutOperation[] {
  if (view.get(predecessorsKey) !== null) return [];
  return [{ operation: 'put', key: editionKey, value: Buffer.from(String(lastEdition)) }];
}

const markKey = Buffer.from(ownPrefix + previousReleaseMark);

/** Runs on the leader. Throws `StoreError`. */
export async function keepMark({ replica, store }: Pick<MemberContext, 'replica' | 'store'>): Promise<void> {
  if (replica.machine.view.get(markKey) !== null) return;
  await store.transact({ success: [{ operation: 'put', key: markKey, value: Uint8Array.of(1) }] });
}
