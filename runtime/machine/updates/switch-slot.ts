/**
 * Makes the other slot the one that starts. The running slot then looks as after a failed trial. After
 * a power cut at any step, one of the two slots starts as a good one.
 */

import { randomUUID } from 'node:crypto';
import path from 'node:path';
import {
  moveKernelImage,
  resetBiosTries,
  withSecondAttempt,
  writeEnvironment,
  writeSelection,
  writeSlots,
} from './boot-partition.ts';
import { kernelImagesOf, maxTries } from './boot-state.ts';
import { type Device, otherSlot, type Slot } from './device.ts';
import { beginTrial } from './pi-firmware/trial.ts';

/** Checks nothing: the caller must know that the other slot is good. */
export function switchToOtherSlot(device: Device): Promise<void> {
  return markFailed(device, device.slot);
}

export function markFailed(device: Device, slot: Slot): Promise<void> {
  const good = otherSlot(slot);
  return withSecondAttempt(device, () => {
    switch (device.image.bootChain) {
      case 'systemd-boot':
        return moveKernelImage(device, slot, `trivet-${slot}+0-${maxTries}.efi`);
      case 'pi-firmware':
        return writeSelection(device, { good, trial: 'failed' });
      case 'u-boot': {
        // The boot script ignores these tries until `slots.env` names their id.
        const id = randomUUID();
        writeEnvironment(device, 'tries', { tried: id, count: String(maxTries) });
        return writeSlots(device, { good, trial: slot, id });
      }
    }
  });
}

/**
 * The name differs from that after the last try. A power cut can leave this file beside its armed copy, and
 * systemd-boot must still be able to rename that copy.
 */
export function stagedName(slot: Slot): string {
  return `trivet-${slot}+0.efi`;
}

/** Takes a slot's tries away. Boot chains then treat it as failed. */
export function markStaged(device: Device, slot: Slot): Promise<void> {
  if (device.image.bootChain !== 'systemd-boot') return markFailed(device, slot);
  return withSecondAttempt(device, () => moveKernelImage(device, slot, stagedName(slot)));
}

/** Gives a staged or failed slot its tries. */
export function markForTrial(device: Device, slot: Slot): Promise<void> {
  if (device.image.bootChain === 'pi-firmware') return beginTrial(device);
  return withSecondAttempt(device, async () => {
    if (device.image.bootChain === 'u-boot')
      return writeSlots(device, { good: otherSlot(slot), trial: slot, id: randomUUID() });
    resetBiosTries(device);
    const name = `trivet-${slot}+${maxTries}.efi`;
    // After GRUB's tries, the file still has this name.
    const names = kernelImagesOf(device, slot).map((file) => path.basename(file));
    if (names.join() !== name) await moveKernelImage(device, slot, name);
  });
}
