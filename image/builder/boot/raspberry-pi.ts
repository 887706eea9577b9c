/**
 * The files on a Raspberry Pi's boot partition besides the kernel images: the firmware that the board's ROM
 * loads, u-boot, the script that chooses a slot, and device trees. The device trees for the firmware are in
 * the top directory. Each slot has its own device trees in a directory.
 */

import { readdir, readFile } from 'node:fs/promises';
import path from 'node:path';
import { encodeEnvironment } from '../../../runtime/machine/updates/boot-environment.ts';
import { makeUnattended } from '../../../runtime/machine/updates/u-boot/unattended.ts';
import { BuildError } from '../../base/build-error.ts';
import { encodeScript } from '../../base/formats/uimage/uimage.ts';
import type { Signer } from '../signing/signer.ts';
import { type BoardKernel, treesDirectory } from './board-kernel.ts';
import type { BootFile } from './esp.ts';
import { keyFiles } from './uefi.ts';

const firmwareDirectory = 'usr/lib/raspi-firmware';
/** The names of the firmware files in `firmwareDirectory`. */
const firmware = ['start4.elf', 'fixup4.dat', 'bootcode.bin', 'start.elf', 'fixup.dat'];
/** The directory below a slot's folder in which u-boot looks for device trees. */
export const deviceTreeDirectory = 'broadcom';
/**
 * The names of the device trees to include. BCM2711 is the processor of the Raspberry Pi 4. BCM2837 is the
 * processor of the Raspberry Pi 3, which is included because QEMU can emulate it.
 */
const deviceTree = /^bcm2(711|837)-rpi-.*\.dtb$/;

/**
 * The firmware's settings: 64-bit mode, a serial console, and device trees with the file names of upstream
 * Linux.
 */
const configuration = `# Made by trivet build; read by the Raspberry Pi's firmware.
# dtoverlay and dtparam do not reach Linux: use the recipe's section "board".
arm_64bit=1
enable_uart=1
upstream_kernel=1
kernel=u-boot.bin
# The display shows only a console: leave the memory to the system.
gpu_mem=32
disable_splash=1
`;

export interface RaspberryPiOptions extends BoardKernel {
  readonly signer: Pick<Signer, 'enrolment'>;
  /** Seconds since 1970, for the script's header. */
  readonly sourceDateEpoch: number;
}

export async function raspberryPiFiles(options: RaspberryPiOptions): Promise<readonly BootFile[]> {
  const { packageTree, kernelVersion } = options;
  const script = await readFile(new URL('boot.scr.txt', import.meta.url), 'utf8');
  const trees = await deviceTreeFiles(options);
  // Updates never replace the firmware's trees, so these get no overlays.
  const plainTrees = await deviceTreeFiles({ packageTree, kernelVersion });
  return [
    ...firmware.map((name) => ({ target: name, source: path.join(packageTree, firmwareDirectory, name) })),
    // The firmware may be distributed only together with its licence.
    {
      target: 'LICENCE.broadcom',
      source: path.join(packageTree, 'usr/share/doc/raspi-firmware/copyright'),
    },
    { target: 'config.txt', content: configuration },
    { target: 'u-boot.bin', content: await readUBoot(packageTree) },
    { target: 'boot.scr', content: encodeScript(script, 'Trivet slots', options.sourceDateEpoch) },
    // Include the state files in the image, so that later writes only overwrite the single sector of each
    // file.
    { target: 'trivet/slots.env', content: encodeEnvironment({ good: 'a', trial: '', id: '' }) },
    { target: 'trivet/tries.env', content: encodeEnvironment({ tried: '', count: '0' }) },
    ...keyFiles(options.signer),
    ...plainTrees.map(({ name, source }) => ({ target: name, source })),
    ...trees.map(({ name, source }) => ({ target: `trivet/a/${deviceTreeDirectory}/${name}`, source })),
  ];
}

async function readUBoot(packageTree: string): Promise<Buffer> {
  const program = makeUnattended(
    await readFile(path.join(packageTree, 'usr/lib/u-boot/rpi_arm64/u-boot.bin')),
  );
  if (program !== null) return program;
  throw new BuildError(
    'packages',
    "The settings in Debian's u-boot have an unknown form, so a board could stop at its prompt. Build with the lock file of an earlier image (--lock), or with a newer Trivet.",
  );
}

/** The device trees of this kernel version. An update file contains the device trees of its own kernel. */
export async function deviceTreeFiles(
  kernel: BoardKernel,
): Promise<readonly { name: string; source: string }[]> {
  const { overlaidTrees } = kernel;
  const names = (await readdir(treesDirectory(kernel))).filter((name) => deviceTree.test(name)).sort();
  return names.flatMap((name) => {
    if (overlaidTrees === undefined || !name.startsWith('bcm2711'))
      return { name, source: path.join(treesDirectory(kernel), name) };
    // On a Compute Module, u-boot asks for this name. Without the file, it uses the firmware's tree.
    return { name: name.replace('cm4-io', 'cm4'), source: path.join(overlaidTrees, name) };
  });
}
