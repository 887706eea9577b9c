/**
 * Finds out whether this machine's version is on trial. After an update, the new version is on trial until it
 * has proved its health. If the trial fails, the previous version runs again.
 */

import { monotonicNow } from '../../base/host/time.ts';
import { readSystemStatus } from '../../machine/updates/status.ts';

const lookEveryMilliseconds = 10_000;

/**
 * Returns a function that tells whether the version is on trial. Once that function has returned false, it
 * does not check again, because no new trial begins before the machine restarts.
 */
export function watchTrial(read: () => { readonly state: string } | null = readSystemStatus): () => boolean {
  let isOnTrial = true;
  let lookedMilliseconds = Number.NEGATIVE_INFINITY;
  return () => {
    const now = monotonicNow();
    if (isOnTrial && now - lookedMilliseconds >= lookEveryMilliseconds) {
      lookedMilliseconds = now;
      isOnTrial = read()?.state === 'trial';
    }
    return isOnTrial;
  };
}
