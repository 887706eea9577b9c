/**
 * Replaces the datastore's leases in tests. A candidate holds the lease for as long as it renews the lease in
 * time. Time is measured by the test's clock.
 */
import type { Clock } from '../../../base/clock.ts';
import type { LeaseLock } from '../../client/machinery/leader.ts';

const validMilliseconds = 30_000;

/** @returns a function that takes a candidate's identity and returns this candidate's lock to the lease */
export function fakeLocks(clock: Clock): (identity: string) => LeaseLock {
  let held: { readonly by: string; readonly untilMilliseconds: number } | null = null;
  return (identity) => ({
    hold: async () => {
      if (held !== null && held.by !== identity && clock.now() < held.untilMilliseconds) return 'taken';
      held = { by: identity, untilMilliseconds: clock.now() + validMilliseconds };
      return 'held';
    },
    release: async () => {
      if (held?.by === identity) held = null;
    },
  });
}
