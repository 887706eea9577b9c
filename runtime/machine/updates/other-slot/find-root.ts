/** Finds the root file system of the slot that is not running, by the command line in its kernel image. */

import type { VeritySlot } from '../../../base/helper.ts';
import { kernelImagesOf, readBootState, type SlotStatus } from '../boot-state.ts';
import { type Device, partitionFile, type Slot } from '../device.ts';
import { isStartable, readSection } from '../kernel-image.ts';

export interface OtherRoot extends Pick<SlotStatus, 'version' | 'state'> {
  readonly kernelImage: string;
  readonly verity: VeritySlot;
}

/** Returns null if the slot is empty, or while an update writes it. Throws if it cannot be read. */
export function findOtherRoot(device: Device): OtherRoot | null {
  const { slot, version, state } = readBootState(device).other;
  const kernelImage = kernelImagesOf(device, slot).find(isStartable);
  if (kernelImage === undefined) return null;
  return {
    version,
    state,
    kernelImage,
    verity: verityIn(device, slot, readSection(kernelImage, '.cmdline') ?? ''),
  };
}

export function verityIn(device: Pick<Device, 'paths'>, slot: Slot, commandLine: string): VeritySlot {
  const words = commandLine.split(/\s+/);
  const option = (name: string) => words.findLast((word) => word.startsWith(name))?.slice(name.length);
  const [rootHash, [blocks, salt] = []] = [option('roothash='), option('trivet.verity=')?.split(',')];
  if (!rootHash || !salt) throw new Error(`the kernel image of slot ${slot} names no root hash`);
  const [data, hashes] = [partitionFile(device, `root-${slot}`), partitionFile(device, `verity-${slot}`)];
  return { data, hashes, blocks: Number(blocks), rootHash, salt };
}
