/** Ends the pauses of a loop early when the rollout's stored state changes. */
import { type Clock, pause } from '../../base/clock.ts';
import type { Log } from '../../base/logging/log.ts';
import { repeat } from '../../base/repeat.ts';
import type { ApiClient } from '../../kubernetes/client/api-client.ts';
import { stateRef } from './stored-state.ts';

/** Even a state that changes all the time leaves this pause, in which informers catch up too. */
const minPauseMilliseconds = 1_000;
const reopenMilliseconds = 15_000;

/** Returns a pause that ends early if the state has changed since the end of the previous pause. */
export function followStateChanges(
  client: ApiClient,
  { clock, log, signal }: { readonly clock: Clock; readonly log: Log; readonly signal: AbortSignal },
): (milliseconds: number) => Promise<void> {
  let change = new AbortController();
  signal.addEventListener('abort', () => change.abort(), { once: true });
  const { name, ...configMaps } = stateRef;
  const selected = { ...configMaps, fieldSelector: `metadata.name=${name}`, metadataOnly: true };
  const failure = { log, message: 'changes of the updates are noticed late' };
  void repeat({ clock, signal, everyMilliseconds: reopenMilliseconds, failure }, () =>
    client.watch(
      selected,
      { resourceVersion: '' },
      ({ type }) => {
        if (type !== 'BOOKMARK') change.abort();
      },
      signal,
    ),
  );
  return async (milliseconds) => {
    await pause(clock, minPauseMilliseconds, signal);
    if (signal.aborted) return;
    await pause(clock, milliseconds - minPauseMilliseconds, change.signal);
    change = new AbortController();
  };
}
