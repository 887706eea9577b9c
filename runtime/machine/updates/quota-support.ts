/**
 * Keeps a system that cannot mount quotas away from a data partition that has them. The other slot of an old
 * disk can hold such a system. A line in the kernel image's os-release tells the two kinds apart.
 */

import { createReadStream } from '../../base/host/files.ts';
import { removeDurably, withWritableBootPartition } from './boot-partition.ts';
import { kernelImagesOf, readBootState } from './boot-state.ts';
import { type Device, otherSlot } from './device.ts';
import { searchStream } from './search-stream.ts';

/** The script `add-quotas` looks for the same line. */
export const quotaSupportLine = 'TRIVET_MOUNTS_QUOTAS=1';

/** Empties the other slot if it has such a system. A version on trial keeps its way back. */
export async function retireOldSlot(device: Device): Promise<void> {
  if (readBootState(device).running.state !== 'good') return;
  for (const file of kernelImagesOf(device, otherSlot(device.slot)))
    if (!(await mountsQuotas(createReadStream(file))))
      await withWritableBootPartition(device, () => removeDurably([file]));
}

async function mountsQuotas(kernelImage: AsyncIterable<Uint8Array>): Promise<boolean> {
  return (await searchStream(kernelImage, new RegExp(quotaSupportLine))) !== null;
}
