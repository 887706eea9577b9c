/**
 * Keeps systems that Trivet 0.1 or 0.2 has built away from a data partition with quotas, which they cannot
 * mount. A recipe chooses its own version number, so a line in the kernel image's os-release tells them
 * apart.
 */

import { createReadStream, existsSync } from '../../base/host/files.ts';
import { removeDurably, withWritableBootPartition } from './boot-partition.ts';
import { kernelImagesOf, readBootState } from './boot-state.ts';
import { type Device, otherSlot } from './device.ts';
import { partOf } from './format.ts';
import type { OpenedUpdate } from './open-update.ts';
import { searchStream } from './search-stream.ts';
import { UpdateError } from './update-error.ts';

/** The script `add-quotas` looks for the same line. */
export const quotaSupportLine = 'TRIVET_MOUNTS_QUOTAS=1';

/** @throws `UpdateError` `otherDevice` */
export async function requireQuotaSupport(device: Device, update: OpenedUpdate): Promise<void> {
  if (!existsSync(device.paths.hasQuotas)) return;
  if (await mountsQuotas(update.content(partOf(update.manifest, 'kernel')))) return;
  throw new UpdateError(
    'otherDevice',
    "It was built by Trivet 0.2 or earlier, and could not mount this machine's data partition, which has quotas. Build it with a current Trivet.",
  );
}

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
