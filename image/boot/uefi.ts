/**
 * The files on a UEFI boot partition besides the kernel images: systemd-boot under both of its names, its
 * settings, and the keys that firmware in setup mode can enrol.
 */
import { readFile } from 'node:fs/promises';
import path from 'node:path';
import type { Architecture } from '../architecture.ts';
import { slotNames } from '../plan/plan.ts';
import { enrolmentNames } from '../signing/enrolment.ts';
import type { Signer } from '../signing/signer.ts';
import type { BootFile } from './boot-file.ts';

/**
 * Boots the best entry immediately; the space key shows the menu. The kernel command line cannot be edited in
 * the menu. A virtual machine in setup mode enrols the keys automatically. On hardware, which may need other
 * vendors' keys to start at all, the user must start the enrolment from the menu.
 */
export const loaderConfiguration = 'timeout 0\neditor no\nsecure-boot-enroll if-safe\ndefault trivet-*.efi\n';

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

/** @param signer signs the boot loader and provides the keys to enrol. */
export async function uefiFiles(
  packageTree: string,
  architecture: Architecture,
  signer: Pick<Signer, 'signProgram' | 'enrolment'>,
): Promise<readonly BootFile[]> {
  const content = await signBootLoader(packageTree, architecture, signer);
  return [
    ...bootLoaderPaths(architecture).map((target) => ({ target, content })),
    { target: 'loader/loader.conf', content: loaderConfiguration },
    ...resetEntries(),
    ...keyFiles(signer),
  ];
}

/** The paths of systemd-boot on the boot partition. Firmware starts the first path by default. */
export function bootLoaderPaths({ bootLoader, removableMediaPath }: Architecture): readonly string[] {
  return [removableMediaPath, `EFI/systemd/${bootLoader}`];
}

/** Returns the signed systemd-boot. Every call gives the same bytes. */
export async function signBootLoader(
  packageTree: string,
  { bootLoader }: Architecture,
  signer: Pick<Signer, 'signProgram'>,
): Promise<Uint8Array> {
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
