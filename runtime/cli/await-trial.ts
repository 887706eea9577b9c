/** `trivet update install --wait`: follows a machine through its restart and the trial of its new version. */
import { setTimeout as pause } from 'node:timers/promises';
import { isAdminError } from '../admin/client.ts';
import type { SystemStatus } from '../admin/protocol.ts';
import { CommandError } from './words/command-error.ts';

/**
 * Returns the system that has passed its trial. Throws `CommandError` after a rollback or the time limit.
 * @param before the system before the installation
 */
export async function awaitTrial(
  before: SystemStatus,
  askSystem: () => Promise<SystemStatus | null>,
  {
    limitSeconds,
    pauseMilliseconds = 10_000,
  }: { readonly limitSeconds: number; readonly pauseMilliseconds?: number },
): Promise<SystemStatus> {
  for (const deadline = performance.now() + limitSeconds * 1000; ; await pause(pauseMilliseconds)) {
    const now = await askSystem().catch((error: unknown) => {
      if (isAdminError(error)) return null;
      throw error;
    });
    const isOld = now?.version === before.version;
    if (isOld && now.other?.state === 'failed')
      throw new CommandError(
        `${now.other.failure?.reason ?? ''} Version ${now.other.version} has failed its trial, and the machine runs ${now.version} again: see trivet logs --previous`.trimStart(),
      );
    if (now?.state === 'good' && now.other?.state !== 'trial') return now;
    if (performance.now() >= deadline)
      throw new CommandError(
        `The trial has not ended after ${limitSeconds} s. The machine goes on by itself: see trivet update status`,
      );
  }
}
