/**
 * The files on a Raspberry Pi 5's boot partition besides the kernel image. The firmware is in the board's
 * EEPROM. It reads `config.txt`, and loads everything else from the directory of one slot.
 */
import { readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { messageOf } from '../../../runtime/base/message-of.ts';
import { encodeSelection } from '../../../runtime/machine/updates/pi-firmware/slot-selection.ts';
import { unpackKernel } from '../../../runtime/machine/updates/pi-firmware/unpack-kernel.ts';
import { BuildError } from '../../base/build-error.ts';
import {
  decodeDeviceTree,
  encodeDeviceTree,
  overlayBetween,
} from '../../base/formats/device-tree/device-tree.ts';
import type { UpdateSource } from '../updates/write-update.ts';
import { type BoardKernel, treesDirectory } from './board-kernel.ts';
import type { BootFile } from './esp.ts';

const firmwareConfiguration = `${encodeSelection({ good: 'a', trial: null })}kernel=kernel.img
initramfs initrd.img followkernel
# Restarts the board if the kernel hangs before the initrd takes over the watchdog.
kernel_watchdog_timeout=90
disable_splash=1
`;

export async function raspberryPi5Files(kernel: BoardKernel, uki: Uint8Array): Promise<readonly BootFile[]> {
  const unpacked = unpackKernel(Buffer.from(uki));
  if (unpacked.get('kernel.img')?.toString('latin1', 56, 60) !== 'ARMd')
    throw unusableKernel(kernel, 'it is not an uncompressed arm64 kernel');
  const slot = [...unpacked, ...(await deviceTrees(kernel))];
  return [
    { target: 'config.txt', content: firmwareConfiguration },
    ...slot.map(([name, content]) => ({ target: `trivet/a/${name}`, content })),
  ];
}

/** An update has only the device trees, because the machine unpacks the kernel image itself. */
export async function raspberryPi5UpdateFiles(
  kernel: BoardKernel,
  workDirectory: string,
): Promise<UpdateSource[]> {
  const sources: UpdateSource[] = [];
  for (const [name, content] of await deviceTrees(kernel)) {
    const file = path.join(workDirectory, path.basename(name));
    await writeFile(file, content);
    sources.push({ kind: 'file', path: name, file });
  }
  return sources;
}

/**
 * On a chip of revision D0, the firmware loads the tree of the older revision, and applies the overlay
 * `bcm2712d0`. Debian has no such overlay, but a second tree. The owner can still name that tree in
 * `config.txt`.
 */
async function deviceTrees(kernel: BoardKernel): Promise<ReadonlyMap<string, Buffer>> {
  const directory = kernel.overlaidTrees ?? treesDirectory(kernel);
  const [olderName, newerName] = ['bcm2712-rpi-5-b.dtb', 'bcm2712-d-rpi-5-b.dtb'];
  try {
    const older = await readFile(path.join(directory, olderName));
    const newer = await readFile(path.join(directory, newerName));
    const overlay = overlayBetween(decodeDeviceTree(older), decodeDeviceTree(newer));
    return new Map([
      [olderName, older],
      [newerName, newer],
      ['overlays/bcm2712d0.dtbo', encodeDeviceTree(overlay)],
      ['overlays/readme', Buffer.from("The firmware uses a slot's overlays only if this file exists.\n")],
    ]);
  } catch (error) {
    throw unusableKernel(kernel, `its device trees are unusable (${messageOf(error)})`);
  }
}

function unusableKernel({ kernelVersion }: BoardKernel, reason: string): BuildError {
  return new BuildError(
    'packages',
    `The kernel ${kernelVersion} cannot start a Raspberry Pi 5: ${reason}. Build with the lock file of an earlier image (--lock), or with a newer Trivet.`,
  );
}
