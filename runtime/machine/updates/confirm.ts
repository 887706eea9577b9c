/**
 * Implements `trivet update confirm`, which `trivet-health.service` runs at every start. If the version is on
 * trial, the command waits until the machine is healthy, and then marks the version good. If the machine does
 * not become healthy in time and this version may be the cause, the command fails and systemd restarts the
 * machine. If the cause must lie elsewhere, the version is marked good anyway.
 */

import { namesIn } from '../../base/files/optional-files.ts';
import { packageTarget } from '../../base/package-version.ts';
import { readBiosStart } from './bios/bios-tries.ts';
import { markGood, removeCountedCopies } from './boot-partition.ts';
import { type BootState, readBootState } from './boot-state.ts';
import { explainUnreadableData } from './data-formats.ts';
import type { Device } from './device.ts';
import { judgeTrial, type TrialProbes } from './judge-trial.ts';
import { readBefore, replaceSlotNote } from './notes.ts';
import { settleTrial } from './pi-firmware/trial.ts';
import { switchToOtherSlot } from './switch-slot.ts';
import { UpdateError } from './update-error.ts';

/**
 * @returns true if the version was on trial and is good now; false if it was not on trial.
 * @throws `UpdateError` `unhealthy` if the machine is not healthy in time, and this version can be the cause.
 */
export async function confirmUpdate(device: Device, options: TrialProbes): Promise<boolean> {
  const { tell } = options;
  const isPi5 = device.image.bootChain === 'pi-firmware';
  const boot = readTrial(device);
  if (boot === null) {
    await removeCountedCopies(device);
    // A failure here must not restart a good version.
    if (isPi5) await settleTrial(device).catch((error: Error) => tell(error.message));
    return false;
  }
  const { slot } = device;
  const { version } = device.image;
  const limit = device.image.health.seconds;
  tell(`Version ${version} in slot ${slot} is on trial. It has ${limit} s to become healthy.`);
  // The cluster switches no feature on during a trial, so only this version's own formats count.
  const canFallBack = boot.other.state === 'good' && explainUnreadableData(device, []) === null;
  const terms = { version, before: readBefore(device.paths), healthSeconds: limit, canFallBack };
  const verdict = await judgeTrial(terms, options);
  if (verdict.kind !== 'good') {
    const { isRefusal, ...failure } = verdict;
    replaceSlotNote(device.paths, { ...failure, version });
    // Only the previous version can tell a wrong setting from an outage, or remove an obstacle. So further
    // tries would not help.
    const isFinal = verdict.kind === 'noContact' || (isRefusal && boot.other.state === 'good');
    if (isFinal) await switchToOtherSlot(device);
    const subject = device.image.target === packageTarget ? 'Trivet' : 'The machine';
    const rollback =
      isPi5 || isFinal
        ? `${subject} restarts with the previous version.`
        : `${subject} restarts; after three failed tries the previous version runs again.`;
    throw new UpdateError('unhealthy', `${verdict.reason} ${rollback}`);
  }
  await markGood(device, slot);
  replaceSlotNote(device.paths, null);
  tell(
    `Version ${version} is good: ${verdict.why}. If it brings an application, that has its own trial next.`,
  );
  return true;
}

/**
 * Returns the boot state during a trial. Null if the running version is not on trial.
 * @throws `UpdateError` if the boot partition cannot be read, and the boot loader reports a trial.
 */
function readTrial(device: Device): BootState | null {
  try {
    const boot = readBootState(device);
    return boot.running.state === 'trial' ? boot : null;
  } catch (error) {
    // Without the boot partition, a good version can keep running, but a version on trial could never be
    // marked good.
    if (!loaderCounts(device) && readBiosStart(device) !== 'trial') return null;
    throw error;
  }
}

/**
 * Whether the kernel image that systemd-boot started has a boot counter. systemd-boot reports this in the
 * variable `LoaderBootCountPath`.
 */
function loaderCounts({ paths }: Device): boolean {
  return namesIn(paths.efiVariables).some((name) => name.startsWith('LoaderBootCountPath-'));
}
