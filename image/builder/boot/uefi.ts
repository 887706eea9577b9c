/**
 * The files on a UEFI boot partition besides the kernel images: systemd-boot under both of its names, its
 * settings, and the keys that firmware in setup mode can enrol.
 */

import { readFile } from 'node:fs/promises';
import path from 'node:path';
import {
  descriptionName,
  type LoaderDescription,
  pathBehindShim,
  programName,
} from '../../../runtime/machine/updates/boot-loader/description.ts';
import { devicePaths } from '../../../runtime/machine/updates/device.ts';
import type { Architecture } from '../../base/architecture.ts';
import type { BuildContext } from '../context.ts';
import { slotNames } from '../plan/plan.ts';
import { digestOf, readProgramSignature } from '../signing/authenticode.ts';
import { enrolmentNames, readEnrolmentFile } from '../signing/enrolment.ts';
import type { Signer } from '../signing/signer.ts';
import type { BootFile } from './esp.ts';

type LoaderContext = Pick<BuildContext, 'packageTree' | 'architecture' | 'signer'>;

/**
 * Boots the best entry immediately; the space key shows the menu. The kernel command line cannot be edited in
 * the menu. A virtual machine in setup mode enrols the keys automatically. On hardware, which may need other
 * vendors' keys to start at all, the user must start the enrolment from the menu. With shim, there is no
 * enrolment, because firmware with only our keys would refuse shim.
 */
function loaderConfiguration(hasShim: boolean): string {
  return `timeout 0\neditor no\nsecure-boot-enroll ${hasShim ? 'off' : 'if-safe'}\ndefault trivet-*.efi\n`;
}

/**
 * A menu entry for a factory reset, for each slot. It starts the slot's normal kernel image. systemd-boot
 * stores the name of the chosen entry in an EFI variable, from which the initrd learns that a reset is
 * wanted. (A second profile in the kernel image is the intended way to make such an entry. But systemd-boot
 * 257 confuses the profiles of an image while it still counts the image's boot attempts.) The reset entries
 * are never chosen automatically, because `default` matches only kernel images. systemd-boot hides the entry
 * of a slot without a kernel image.
 */
function resetEntries(): readonly BootFile[] {
  return slotNames.map((slot) => ({
    target: `loader/entries/factory-reset-${slot}.conf`,
    content: `title Factory reset (slot ${slot})\nsort-key zz-factory-reset\nefi /EFI/Linux/trivet-${slot}.efi\n`,
  }));
}

export async function uefiFiles(context: LoaderContext, shim: readonly BootFile[] = []) {
  return [...(await loaderFiles(context, shim)), ...resetEntries()];
}

/** The files that an image and its installer have in common. */
export async function loaderFiles(context: LoaderContext, shim: readonly BootFile[]): Promise<BootFile[]> {
  const { architecture, signer } = context;
  const hasShim = shim.length > 0;
  const content = await signBootLoader(context);
  return [
    ...shim,
    ...bootLoaderPaths(architecture).map((name) => ({
      target: hasShim ? pathBehindShim(name) : name,
      content,
    })),
    { target: 'loader/loader.conf', content: loaderConfiguration(hasShim) },
    // The menus of firmware and of shim take a certificate in this format.
    { target: 'trivet.cer', content: readEnrolmentFile(signer.enrolment.db).raw },
    ...keyFiles(signer),
  ];
}

/** The paths of systemd-boot on the boot partition. Firmware starts the first path by default. */
function bootLoaderPaths({ bootLoader, removableMediaPath }: Architecture): readonly string[] {
  return [removableMediaPath, `EFI/systemd/${bootLoader}`];
}

/** Returns the signed systemd-boot. Every call gives the same bytes. */
async function signBootLoader({ packageTree, architecture: { bootLoader }, signer }: LoaderContext) {
  const program = await readFile(path.join(packageTree, 'usr/lib/systemd/boot/efi', bootLoader));
  return signer.signProgram(bootLoader, program);
}

/**
 * The key files, in the directory where systemd-boot looks for them. Images without systemd-boot have them
 * too, because `inspect` and `verify` read them.
 */
export function keyFiles({ enrolment }: Pick<Signer, 'enrolment'>): readonly BootFile[] {
  return enrolmentNames.map((name) => ({
    target: `loader/keys/auto/${name}.auth`,
    content: enrolment[name],
  }));
}

export interface ShimFile {
  readonly target: string;
  readonly content: Uint8Array;
}

/**
 * Returns Debian's shim under the name that firmware starts, and its key manager. Microsoft has signed shim,
 * which starts our systemd-boot after the machine's owner has enrolled our certificate with the key manager.
 */
export function shimFiles({ packageTree, architecture }: LoaderContext): Promise<readonly ShimFile[]> {
  const { removableMediaPath } = architecture;
  const suffix = path.basename(removableMediaPath).slice('BOOT'.length).toLowerCase();
  const targets = { shim: removableMediaPath, mm: `EFI/BOOT/mm${suffix}` };
  return Promise.all(
    Object.entries(targets).map(async ([name, target]) => ({
      target,
      content: await readFile(path.join(packageTree, `usr/lib/shim/${name}${suffix}.signed`)),
    })),
  );
}

/**
 * Returns the boot loader's files for the root file system, by their paths. An update carries them to the
 * machine, where `runtime/machine/updates/boot-loader/` copies the program to the boot partition.
 */
export async function rootLoaderFiles(
  context: LoaderContext & Pick<BuildContext, 'encryptsData'>,
): Promise<Readonly<Record<string, string | Uint8Array>>> {
  const { architecture, encryptsData } = context;
  const program = await signBootLoader(context);
  const description: LoaderDescription = {
    // Reverse the order, so that the copy that firmware starts by default is replaced last.
    copies: bootLoaderPaths(architecture).toReversed(),
    certificate: readProgramSignature(program)!.certificate.raw.toString('base64'),
    digest: digestOf(program).toString('hex'),
    encryptsData,
  };
  const directory = devicePaths.bootLoader.slice(1);
  return {
    [`${directory}/${programName}`]: program,
    [`${directory}/${descriptionName}`]: `${JSON.stringify(description, null, 2)}\n`,
  };
}
