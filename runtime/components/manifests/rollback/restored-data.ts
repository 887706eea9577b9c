/**
 * Keeps the data of a restored or recovered site from a release that is not known to be newer than the one
 * that has written it. The new machines can have any image. Pure.
 */
import { compareImages } from '../../../cluster/backup/saved-release.ts';
import { appliedRelease, barrierSince, type ReleaseRecord, type TrialState } from '../state/state.ts';
import { withBarrier } from '../trial/outcomes.ts';

export const restoredClause = 'the data of a restore or recovery belongs to that release';

/**
 * Records that the applied release has the data. That is also needed if the offer fits, because it may still
 * come from the Nodes of the old machines.
 */
export function withRestoredData(state: TrialState, offered: ReleaseRecord): TrialState {
  const marked = { ...state, restoredData: { release: appliedRelease(state).id, offer: offered.id } };
  if (!isHeldBack(marked, offered) || barrierSince(state, offered.version ?? '') !== null) return marked;
  // The barrier keeps a failed trial from going back.
  return withBarrier(marked, restoredClause);
}

export function isHeldBack(state: TrialState, offered: ReleaseRecord): boolean {
  const applied = appliedRelease(state);
  if (state.restoredData?.release !== applied.id || fitsData(offered, applied)) return false;
  // A local cluster has no versions. Its next `trivet up` is a decision for that release.
  return offered.version !== null || offered.id === state.restoredData.offer;
}

export function fitsData(offered: ReleaseRecord, writer: ReleaseRecord): boolean {
  return ['same', 'newer'].includes(compareImages(offered, writer));
}
