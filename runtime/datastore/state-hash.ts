/**
 * Calculates the checksum of all key versions up to a revision, in small steps so that it does not block
 * other work.
 */
import { pause, type StoreClock } from './clock.ts';
import type { StateMachine } from './state-machine/state-machine.ts';
import { StoreError, type StoreHash } from './store.ts';

const rowsInAStep = 500;

/**
 * Returns the checksum up to `revision`; 0 means the newest. `machine` returns the current state machine,
 * because a snapshot may replace it.
 */
export async function hashInSteps(
  machine: () => StateMachine,
  revision: number,
  clock: StoreClock,
): Promise<StoreHash> {
  for (;;) {
    const hashed = machine();
    const newest = hashed.view.number('revision');
    const oldest = hashed.view.number('compactedRevision');
    if (revision > newest) throw new StoreError('future', `revision ${revision} is in the future`, newest);
    if (revision > 0 && revision < oldest)
      throw new StoreError('compacted', `revision ${revision} is compacted`, oldest);
    const hashing = hashed.hashing(revision === 0 ? newest : revision);
    // If the history is compacted or the state is replaced meanwhile, the calculation starts again.
    const isSame = (): boolean =>
      machine() === hashed && hashed.view.number('compactedRevision') === hashing.compactedRevision;
    let hash = hashing.step(rowsInAStep);
    while (hash === null && isSame()) {
      await pause(clock, 1);
      if (isSame()) hash = hashing.step(rowsInAStep);
    }
    if (hash !== null && isSame())
      return { hash, revision: hashing.revision, compactedRevision: hashing.compactedRevision };
  }
}
