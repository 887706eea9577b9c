/**
 * On a machine with a BIOS, GRUB starts systemd-boot's kernel images. It cannot rename them, so it counts the
 * tries of a trial in a file of one sector (updates/formats.md).
 */
import path from 'node:path';
import { readOrEmpty } from '../../../base/files/optional-files.ts';
import type { Device, Slot } from '../device.ts';
import { sectorBytes } from '../kernel-image.ts';
import { encodeGrubEnvironment } from './grub-environment.ts';

export const biosTriesName = 'trivet/bios.env';

export function encodeNoTries(): Uint8Array {
  return encodeGrubEnvironment({ tries_a: '0', tries_b: '0' }, sectorBytes);
}

export function biosTriesFile({ paths }: Device): string {
  return path.join(paths.bootPartition, biosTriesName);
}

/** The state in which GRUB has found the running slot. Null if the machine was started in another way. */
export function readBiosStart(device: Device): string | null {
  return readOption(device, 'bios');
}

/** Infinite if GRUB has skipped the slot, because the BIOS cannot write. With UEFI, only the names count. */
export function readBiosTries(device: Device, slot: Slot): number {
  if (readBiosStart(device) === null) return 0;
  if (readOption(device, 'uncounted') === slot) return Infinity;
  // An unreadable file counts as empty, as it does for GRUB.
  const text = readOrEmpty(biosTriesFile(device));
  return Number(new RegExp(`^tries_${slot}=(\\d)$`, 'm').exec(text)?.[1] ?? 0);
}

function readOption({ paths }: Device, name: string): string | null {
  return new RegExp(` trivet\\.${name}=(\\w+)`).exec(readOrEmpty(paths.kernelCommandLine))?.[1] ?? null;
}
