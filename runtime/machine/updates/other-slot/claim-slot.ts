/** Keeps readers away from a slot while it is written. The kernel gives a block device to one holder only. */

import { constants, type FileHandle, open } from 'node:fs/promises';
import { setTimeout } from 'node:timers/promises';
import { type Device, otherSlot, partitionFile } from '../device.ts';
import { UpdateError } from '../update-error.ts';

const maxWaitSeconds = 900;

/** Waits until the helper has finished reading the other slot. The claim ends when the result is closed. */
export async function claimOtherSlot(device: Device): Promise<FileHandle> {
  const file = partitionFile(device, `root-${otherSlot(device.slot)}`);
  for (let seconds = 0; seconds < maxWaitSeconds; seconds += 1) {
    try {
      return await open(file, constants.O_RDONLY | constants.O_EXCL);
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'EBUSY') throw error;
    }
    await setTimeout(1_000);
  }
  throw new UpdateError('device', `${file} is in use: restart the machine, and install the update again.`);
}
