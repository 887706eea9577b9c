/** The files with which the initrd leaves a damaged slot (`root/initrd/damaged-slot`). Pure. */

import { encodeEnvironment } from '../../../runtime/machine/updates/boot-environment.ts';
import { maxTries } from '../../../runtime/machine/updates/boot-state.ts';
import { allFormats } from '../../../runtime/machine/updates/data-formats.ts';
import { otherSlot } from '../../../runtime/machine/updates/device.ts';
import { encodeSelection } from '../../../runtime/machine/updates/pi-firmware/slot-selection.ts';

/**
 * Returns them by their paths in the initrd. A shell cannot compute the checksums of u-boot's environment.
 */
export function leaveFiles(): Readonly<Record<string, Uint8Array>> {
  const id = 'damaged';
  const files: Record<string, Uint8Array> = {
    formats: Buffer.from(`formats='${allFormats.join(' ')}'\n`),
    'tries.env': encodeEnvironment({ tried: id, count: String(maxTries) }),
  };
  for (const slot of ['a', 'b'] as const) {
    const good = otherSlot(slot);
    files[`slots-${slot}.env`] = encodeEnvironment({ good, trial: slot, id });
    files[`good-${slot}.txt`] = encodeSelection({ good: slot, trial: null });
    files[`config-${slot}.txt`] = encodeSelection({ good, trial: 'failed' });
  }
  return Object.fromEntries(Object.entries(files).map(([name, bytes]) => [`etc/leave/${name}`, bytes]));
}
