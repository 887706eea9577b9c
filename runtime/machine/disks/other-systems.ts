/** Warns about further disks with a Trivet system, such as a card that was forgotten beside an SSD. */
import path from 'node:path';
import { readFileSync } from '../../base/host/files.ts';
import { listSystemDisks } from './list-disks.ts';

/** @param root for tests */
export function explainOtherSystems(root = '/'): readonly string[] {
  try {
    const own = readFileSync(path.join(root, 'run/trivet-boot-disk'), 'utf8').trim();
    return listSystemDisks(root)
      .filter((name) => name !== own)
      .map(
        (name) =>
          `The disk ${name} has another Trivet system, which the firmware may start instead of the one on ${own}. Remove that disk, or erase it on another computer.`,
      );
  } catch {
    // Only the initrd of an image names the boot disk.
    return [];
  }
}
