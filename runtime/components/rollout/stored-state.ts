/** Reads and writes the ConfigMap with the state of the cluster's updates. */

import type { ApiObject } from '../../kubernetes/api/objects/object-bytes.ts';
import { stringAt } from '../../kubernetes/api/objects/read-path.ts';
import { ApiError } from '../../kubernetes/api/status.ts';
import type { ApiClient } from '../../kubernetes/client/api-client.ts';
import { resources } from '../../kubernetes/client/object-ref.ts';
import { firstState, type RolloutState, readState, stateName } from './state.ts';

export interface StoredState {
  readonly state: RolloutState;
  /** The current step of the rollout, or the reason why it waits, as a sentence. */
  readonly text: string;
  /** Why the update source cannot be read; null if it can. */
  readonly problem: string | null;
  /** Null if there is no ConfigMap yet. */
  readonly object: ApiObject | null;
}

export const stateRef = { ...resources.configMaps, namespace: 'kube-system', name: stateName };

/** Returns null if the state is damaged, or if a later version of Trivet has written it. */
export async function readStored(client: Pick<ApiClient, 'find'>): Promise<StoredState | null> {
  return stateOf(await client.find(stateRef));
}

export function stateOf(object: ApiObject | null): StoredState | null {
  const data = (object?.data ?? {}) as Readonly<Record<string, string>>;
  const state = object === null ? firstState : readState(data.state ?? '');
  if (state === null) return null;
  return { state, text: stringAt(object, 'data', 'status'), problem: data.problem ?? null, object };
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
    state: JSON.stringify(next.state),
    status: next.text,
    ...(next.problem === null ? {} : { problem: next.problem }),
  };
  const { object } = before;
  if (object !== null && JSON.stringify(sorted(object.data as object)) === JSON.stringify(sorted(data)))
    return;
  const { name, namespace } = stateRef;
  if (object === null) {
    const created = { kind: 'ConfigMap', apiVersion: 'v1', metadata: { name, namespace }, data };
    await client.create(resources.configMaps, created);
  } else await client.update(resources.configMaps, { ...object, data });
}

function sorted(data: object): readonly [string, unknown][] {
  return Object.entries(data).toSorted(([a], [b]) => (a < b ? -1 : 1));
}

const maxAttempts = 5;
export const unreadableState = `The state of the updates cannot be read. If a machine runs a newer version of Trivet, send the command to that one. Otherwise delete the state, which forgets the pause, the pin and the failed versions: kubectl delete configmap -n kube-system ${stateName}`;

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
