/** Removes the locks that a power cut has left in a repository. */
import { runRestic } from '../restic/run-restic.ts';
import type { Session } from '../restic/session.ts';

/** restic renews a lock every five minutes. */
const staleMilliseconds = 30 * 60_000;

/**
 * The cluster runs one job at a time, so the locks of its own machines are stale whatever their time. By
 * itself, restic would wait for 30 minutes, or for years after a wrong clock.
 */
export async function removeStaleLocks(
  session: Session,
  ownHosts: readonly string[],
  nowMilliseconds: number,
): Promise<void> {
  const locks = (await runRestic(session, ['list', 'locks', '--no-lock'])).split('\n').filter(Boolean);
  for (const id of locks) {
    const { hostname, time } = JSON.parse(await runRestic(session, ['cat', 'lock', id, '--no-lock']));
    if (!ownHosts.includes(hostname) && Math.abs(nowMilliseconds - Date.parse(time)) < staleMilliseconds)
      return;
  }
  if (locks.length > 0) await runRestic(session, ['unlock', '--remove-all']);
}
