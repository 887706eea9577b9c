/** Decides whether an offered release waits for the site's next window. Pure. */

import { type TrialState, unprovenRelease } from '../state/state.ts';
import type { TrialObservation } from './observation.ts';

/** Sets or removes `scheduled`. A trial that has begun is not affected, because it must reach its verdict. */
export function withSchedule({ scheduled: _, ...state }: TrialState, look: TrialObservation): TrialState {
  const { offered, closedWindow } = look;
  // After a revert, the previous release is the newer program, and going there again is no rollback.
  const isRevert = look.isRevert && (unprovenRelease(state) !== null || state.reverting !== state.good.id);
  if (isRevert) return { ...state, reverting: offered.id };
  if (closedWindow === undefined || !needsWindow(state, offered.id)) return state;
  return { ...state, scheduled: { origin: offered.origin, reason: closedWindow } };
}

function needsWindow(state: TrialState, offered: string): boolean {
  const { good, urgent, failures } = state;
  const unproven = unprovenRelease(state);
  if ([good.id, unproven?.id, urgent].includes(offered)) return false;
  if (failures.some(({ id, outcome }) => id === offered && outcome !== 'postponed')) return false;
  // A site that a release has broken gains nothing from waiting for the repair.
  return !failures.some(
    ({ id, outcome, unrepaired = [], isOutdated }) =>
      (id === unproven?.id && outcome === 'stopped') || (unrepaired.length > 0 && !isOutdated),
  );
}
