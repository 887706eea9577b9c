/** Decides whether the release of a revision may begin at this time of day. Pure. */

import { updatesSchema } from '../../../config/updates-schema.ts';
import { explainClosed, type Windows } from '../../windows.ts';
import type { Accepted } from '../own-objects.ts';

/**
 * Returns why the release must wait, as a sentence; otherwise null.
 * @param nowMilliseconds null while no server has told the time. After a night without power, a clock can be
 *   hours behind, and would open the window at noon.
 */
export function closedWindowOf(
  { revision, lineage, source, settings }: Accepted,
  own: Windows,
  nowMilliseconds: number | null,
): string | null {
  if ((source?.urgent ?? 0) >= (lineage?.release ?? revision)) return null;
  // The revision's own windows count already, although the cluster may not have stored them yet.
  const windows =
    updatesSchema.safeParse({
      windows: settings['updates.windows'] ?? own.windows,
      timeZone: settings['updates.timeZone'] ?? own.timeZone,
    }).data ?? own;
  if (nowMilliseconds !== null || windows.windows.length === 0)
    return explainClosed(windows, nowMilliseconds ?? 0);
  return 'No window for updates is open until the fleet’s bucket or a time server has confirmed the time.';
}
