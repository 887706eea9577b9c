/** Decides whether an offered release waits for the site's next window. Pure. */

import { type TrialState, unprovenRelease } from '../state/state.ts';
import type { TrialObservation } from './observation.ts';

/** Each window opens at least once a week. */
const overdueMilliseconds = 8 * 86_400_000;

/** Sets or removes `scheduled`. A trial that has begun is not affected, because it must reach its verdict. */
export function withSchedule({ scheduled, ...state }: TrialState, look: TrialObservation): TrialState {
  const { offered, closedWindow, wallMilliseconds: now } = look;
  // After a revert, the previous release is the newer program, and going there again is no rollback.
  const isRevert = look.isRevert && (unprovenRelease(state) !== null || state.reverting !== state.good.id);
  if (isRevert) return { ...state, reverting: offered.id };
  if (closedWindow === undefined || !needsWindow(state, offered.id)) return state;
  // A newer release continues the wait. Otherwise, frequent releases would hide that none arrives.
  const since = scheduled?.since ?? now;
  const isOverdue = now - since > overdueMilliseconds;
  return { ...state, scheduled: { origin: offered.origin, reason: closedWindow, since, isOverdue } };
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
