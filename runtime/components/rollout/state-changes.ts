/** Announces the changes of the rollout's stored state. */
import { repeat } from '../../base/repeat.ts';
import type { Term } from '../component.ts';
import { stateRef } from './stored-state.ts';

/** Even a state that changes all the time leaves this pause, in which informers catch up too. */
export const minPauseMilliseconds = 1_000;
const reopenMilliseconds = 15_000;

export function followState(
  { client, clock, log, signal }: Pick<Term, 'client' | 'clock' | 'log' | 'signal'>,
  onChange: () => void,
): Promise<void> {
  const { name, ...configMaps } = stateRef;
  const selected = { ...configMaps, fieldSelector: `metadata.name=${name}`, metadataOnly: true };
  const failure = 'changes of the updates are noticed late';
  return repeat({ clock, log, signal, everyMilliseconds: reopenMilliseconds, failure }, () =>
    client.watch(selected, { resourceVersion: '' }, ({ type }) => type !== 'BOOKMARK' && onChange(), signal),
  );
}
