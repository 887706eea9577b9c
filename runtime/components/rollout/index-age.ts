/**
 * Notices an index that does not change any more. A web server or a proxy can keep security updates from a
 * cluster by serving an old index for ever, and no signature prevents that (a freeze attack). Pure.
 */
import { isClockSet } from '../windows.ts';
import type { RolloutState } from './state.ts';

const dayMilliseconds = 86_400_000;
/** `status` warns when the index has not changed for more days than this. */
export const maxIndexDays = 30;

/** Returns the state after the cluster has read an index with this number. */
export function withIndexNumber(
  state: RolloutState,
  indexNumber: number,
  nowMilliseconds: number,
): RolloutState {
  const today = isClockSet(nowMilliseconds) ? new Date(nowMilliseconds).toISOString().slice(0, 10) : null;
  const known = indexNumber === state.indexNumber ? state.indexDay : null;
  // A day in the future comes from a clock that was wrong.
  const isKept = known !== null && (today === null || known <= today);
  return { ...state, indexNumber, indexDay: isKept ? known : today };
}

/** Returns a warning if the index is too old, otherwise null. */
export function explainAge({ indexDay }: RolloutState, nowMilliseconds: number): string | null {
  if (indexDay === null || nowMilliseconds - Date.parse(indexDay) <= maxIndexDays * dayMilliseconds)
    return null;
  return `The update source has not changed since ${indexDay}, so a server or proxy may be serving an old copy. Check the server. If there is no newer version, sign the index again (trivet publish DIRECTORY).`;
}
