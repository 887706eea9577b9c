/** The label of the boot partition's file system. It tells a Raspberry Pi 5's image from a Pi 4's. */

import { contentOfFile } from '../../../runtime/base/image-archive/content.ts';
import type { BootChain } from '../targets.ts';

/** The label's place in the boot sector of FAT32. */
const field = { offset: 71, sizeBytes: 11 };

export function volumeLabelOf(bootChain: BootChain | undefined): string {
  return bootChain === 'pi-firmware' ? 'TRIVET-PI5' : 'ESP';
}

/** @param offsetBytes where the boot partition begins in the file. */
export function isForPiFirmware(file: string, offsetBytes: number): boolean {
  const label = contentOfFile(file).read(offsetBytes + field.offset, field.sizeBytes);
  return label.toString('latin1').trimEnd() === volumeLabelOf('pi-firmware');
}
