/** Announces the changes of the rollout's stored state. */
import type { Clock } from '../../base/clock.ts';
import type { Log } from '../../base/logging/log.ts';
import { repeat } from '../../base/repeat.ts';
import type { ApiClient } from '../../kubernetes/client/api-client.ts';
import { stateRef } from './stored-state.ts';

/** Even a state that changes all the time leaves this pause, in which informers catch up too. */
export const minPauseMilliseconds = 1_000;
const reopenMilliseconds = 15_000;

export function followState(
  client: ApiClient,
  { clock, log, signal }: { readonly clock: Clock; readonly log: Log; readonly signal: AbortSignal },
  onChange: () => void,
): Promise<void> {
  const { name, ...configMaps } = stateRef;
  const selected = { ...configMaps, fieldSelector: `metadata.name=${name}`, metadataOnly: true };
  const failure = 'changes of the updates are noticed late';
  return repeat({ clock, log, signal, everyMilliseconds: reopenMilliseconds, failure }, () =>
    client.watch(selected, { resourceVersion: '' }, ({ type }) => type !== 'BOOKMARK' && onChange(), signal),
  );
}
