/**
 * Gets a copy of the state for a spare (a node that stores no state). The leader makes the copy and keeps it.
 */

import { messageOf } from '../base/message-of.ts';
import type { LeaderClient, LeaderNetwork } from './leader-client.ts';
import type { ReadableCopy } from './snapshot-readers.ts';
import { StoreError } from './store.ts';
import type { OpenedSnapshot } from './store-core.ts';

/** Time limit of each request. It is long, because copying a large state takes time. */
const patienceMilliseconds = 60_000;

/**
 * Asks the leader for a copy and reads its pieces from that same node, even if the leader changes. Rejects
 * with `unavailable` if no leader makes a copy.
 */
export async function copyAtLeader(client: LeaderClient, network: LeaderNetwork): Promise<ReadableCopy> {
  const { leader: holder, result } = await client.untilServed(() =>
    client.askWhom<OpenedSnapshot>('store.openSnapshot', {}, patienceMilliseconds),
  );
  const { id, ...facts } = result;
  const ask = async (method: string, params: Record<string, unknown>): Promise<unknown> => {
    try {
      return await network.request(holder, method, params, patienceMilliseconds);
    } catch (error) {
      throw new StoreError('unavailable', messageOf(error));
    }
  };
  return {
    facts,
    read: async (offset, length) => {
      const piece = (await ask('store.snapshotPiece', { id, offset })) as Uint8Array;
      return piece.subarray(0, length);
    },
    // If this request fails, `holder` closes the copy itself after nobody has read it for a while.
    close: () =>
      ask('store.closeSnapshot', { id }).then(
        () => {},
        () => {},
      ),
  };
}
