/** Reads and writes the ConfigMap with the state of the cluster's updates. */

import { isDeepStrictEqual } from 'node:util';
import type { ObjectLike } from '../../kubernetes/api/objects/object-bytes.ts';
import type { ConfigMap } from '../../kubernetes/api/schemas/generated/types/api-core-v1.ts';
import { ApiError } from '../../kubernetes/api/status.ts';
import type { ApiClient } from '../../kubernetes/client/api-client.ts';
import { writeIfUnchanged } from '../../kubernetes/client/object-records.ts';
import { resources } from '../../kubernetes/client/object-ref.ts';
import { firstState, type RolloutState, readState, rolloutRecord, stateAdvice, stateName } from './state.ts';

export interface StoredState {
  readonly state: RolloutState;
  /** The current step of the rollout, or the reason why it waits, as a sentence. */
  readonly text: string;
  /** Why the update source cannot be read; null if it can. */
  readonly problem: string | null;
  /** Null if there is no ConfigMap yet. */
  readonly object: ObjectLike<ConfigMap> | null;
}

export const stateRef = { ...resources.configMaps, namespace: 'kube-system', name: stateName };

/** Returns null if the state is damaged, or if a later version of Trivet has written it. */
export async function readStored(client: Pick<ApiClient, 'find'>): Promise<StoredState | null> {
  return stateOf(await client.find(stateRef));
}

export function stateOf(object: ObjectLike<ConfigMap> | null): StoredState | null {
  const data = object?.data ?? {};
  const state = object === null ? firstState : readState(data.state ?? '');
  if (state === null) return null;
  return { state, text: data.status ?? '', problem: data.problem ?? null, object };
}

/**
 * Writes the new state if it differs. Rejects with an `ApiError` whose reason is `Conflict` if another node
 * has changed the state meanwhile.
 */
export async function writeStored(
  client: ApiClient,
  before: StoredState,
  next: Pick<StoredState, 'state' | 'text' | 'problem'>,
): Promise<void> {
  const data = {
    state: rolloutRecord.encode(next.state),
    status: next.text,
    ...(next.problem === null ? {} : { problem: next.problem }),
  };
  const { object } = before;
  if (!isDeepStrictEqual({ ...object?.data }, data)) await writeIfUnchanged(client, stateRef, object, data);
}

const maxAttempts = 5;
export const unreadableState = `The state of the updates cannot be read. ${stateAdvice}`;

/** Applies a change, and tries again if another node was faster. Rejects with an `ApiError`. */
export async function changeStored(
  client: ApiClient,
  change: (stored: StoredState) => Partial<Pick<StoredState, 'state' | 'text'>>,
): Promise<void> {
  for (let attempt = 1; ; attempt += 1) {
    const stored = await readStored(client);
    if (stored === null) throw new ApiError('Conflict', unreadableState);
    try {
      return await writeStored(client, stored, { ...stored, ...change(stored) });
    } catch (error) {
      const isConflict = error instanceof ApiError && ['Conflict', 'AlreadyExists'].includes(error.reason);
      if (!isConflict || attempt >= maxAttempts) throw error;
    }
  }
}
