/**
 * Writes to the boot partition. The partition is writable only during a write, and each step is durable
 * before the next begins.
 */

import path from 'node:path';
import { syncDirectory } from '../../base/files/durable.ts';
import { openScoped } from '../../base/files/scoped-file.ts';
import {
  closeSync,
  createReadStream,
  existsSync,
  fsyncSync,
  mkdirSync,
  openSync,
  renameSync,
  rmSync,
  statSync,
  writeSync,
} from '../../base/host/files.ts';
import { biosTriesFile, encodeNoTries, readBiosStart } from './bios/bios-tries.ts';
import { encodeEnvironment } from './boot-environment.ts';
import { entriesDirectory, environmentFile, kernelImagesOf } from './boot-state.ts';
import type { Device, Slot } from './device.ts';
import { isStartable, sectorBytes } from './kernel-image.ts';
import { encodeSelection, type SlotSelection } from './pi-firmware/slot-selection.ts';
import { configFile } from './pi-firmware/trial-state.ts';
import { UpdateError } from './update-error.ts';

/** Runs `work` with the boot partition writable. Afterwards it is read-only again, even if `work` fails. */
export async function withWritableBootPartition<Result>(
  device: Device,
  work: () => Promise<Result> | Result,
): Promise<Result> {
  device.actions.remountBootPartition('rw');
  try {
    return await work();
  } finally {
    device.actions.remountBootPartition('ro');
  }
}

/**
 * Like `withWritableBootPartition`, for work that removes or overwrites files. A power cut may leave a file
 * whose content is missing. When Linux frees such a file, it makes the file system read-only. The second
 * attempt makes the file system writable again.
 */
export async function withSecondAttempt(device: Device, work: () => Promise<void> | void): Promise<void> {
  await withWritableBootPartition(device, work).catch((error: NodeJS.ErrnoException) => {
    if (error.code !== 'EROFS' && error.code !== 'EIO') throw error;
    return withWritableBootPartition(device, work);
  });
}

/**
 * Marks the slot as good, because the machine became healthy with its version. With systemd-boot, the name of
 * the kernel image loses its counter of tries, such as `+2-1` in `trivet-b+2-1.efi`. Otherwise, one sector
 * is written in place, so that a power cut leaves either the old or the new state.
 */
export async function markGood(device: Device, slot: Slot): Promise<void> {
  await withSecondAttempt(device, () => {
    if (device.image.bootChain === 'u-boot') {
      writeSlots(device, { good: slot, trial: '', id: '' });
      return;
    }
    if (device.image.bootChain === 'pi-firmware') return writeSelection(device, { good: slot, trial: null });
    return moveKernelImage(device, slot, `trivet-${slot}.efi`);
  });
}

/**
 * Copies the kernel image to a name with another counter. Removes the old file after the copy is complete.
 * If there is no room for a copy, the file is renamed instead. After a power cut during the rename, the
 * machine may start the previous version.
 */
export async function moveKernelImage(device: Device, slot: Slot, name: string): Promise<void> {
  const target = path.join(entriesDirectory(device), name);
  const present = kernelImagesOf(device, slot).find((file) => file !== target && isStartable(file));
  if (present === undefined) {
    // An earlier attempt may have failed only at its last sync.
    if (existsSync(target) && isStartable(target)) return syncDirectory(entriesDirectory(device));
    throw new UpdateError('device', `The boot partition no longer has a kernel image of slot ${slot}.`);
  }
  try {
    makeStartable(target, await writeKernelImage(target, createReadStream(present)));
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ENOSPC') throw error;
    removeDurably([target]);
    renameSync(present, target);
    syncDirectory(entriesDirectory(device));
    return;
  }
  // A power cut during an earlier move may have left a further copy.
  removeDurably(kernelImagesOf(device, slot).filter((file) => file !== target));
}

/**
 * A power cut may have left two copies of a kernel image: one with a counter in its name, and one without.
 * Removes the copy with the counter if the other copy is complete.
 */
export async function removeCountedCopies(device: Device): Promise<void> {
  if (device.image.bootChain !== 'systemd-boot' || !existsSync(entriesDirectory(device))) return;
  const good = path.join(entriesDirectory(device), `trivet-${device.slot}.efi`);
  const counted = kernelImagesOf(device, device.slot).filter((file) => file !== good);
  if (counted.length === 0 || !existsSync(good) || !isStartable(good)) return;
  await withWritableBootPartition(device, () => removeDurably(counted));
}

/**
 * Writes a kernel image under its final name, but leaves out the first sector. No firmware recognizes the
 * file as a program until `makeStartable` writes that sector. Writing a temporary file and renaming it would
 * not be safe: on FAT, Linux may store the new name before the content, so a power cut could leave an empty
 * file.
 * @returns the first sector.
 */
export async function writeKernelImage(
  file: string,
  content: AsyncIterable<Uint8Array>,
): Promise<Uint8Array> {
  const first: Uint8Array[] = [];
  await writeBootFile(file, withoutFirstSector(content, first));
  return Buffer.concat(first);
}

/** Writes the first sector. A disk writes one sector completely or not at all. */
export function makeStartable(file: string, firstSector: Uint8Array): void {
  using opened = openScoped(file, 'r+');
  writeSync(opened.descriptor, firstSector, 0, firstSector.length, 0);
  fsyncSync(opened.descriptor);
}

/**
 * Yields the same content with zeros in place of its first sector, and adds that sector's bytes to `first`.
 */
async function* withoutFirstSector(
  content: AsyncIterable<Uint8Array>,
  first: Uint8Array[],
): AsyncGenerator<Uint8Array> {
  let missing = sectorBytes;
  for await (const piece of content) {
    const part = Math.min(missing, piece.length);
    // Copy the bytes, because the source may reuse the memory of this piece.
    first.push(Uint8Array.from(piece.subarray(0, part)));
    missing -= part;
    if (part > 0) yield new Uint8Array(part);
    if (part < piece.length) yield piece.subarray(part);
  }
}

/** Writes the first sector of a Raspberry Pi 5's `config.txt` in place. */
export function writeSelection(device: Device, selection: SlotSelection): void {
  makeStartable(configFile(device), encodeSelection(selection));
}

/** Writes `slots.env` in place. */
export function writeSlots(
  device: Device,
  values: { readonly good: Slot; readonly trial: Slot | ''; readonly id: string },
): void {
  writeEnvironment(device, 'slots', values);
}

export function writeEnvironment(
  device: Device,
  name: 'slots' | 'tries',
  values: Readonly<Record<string, string>>,
): void {
  writeSector(environmentFile(device, name), encodeEnvironment({ ...values }));
}

/** Must come before each trial. Also with UEFI, because the same disk may start from a BIOS next. */
export function resetBiosTries(device: Device): void {
  const file = biosTriesFile(device);
  if (existsSync(file) || readBiosStart(device) !== null) writeSector(file, encodeNoTries());
}

function writeSector(file: string, bytes: Uint8Array): void {
  const isNew = !existsSync(file);
  mkdirSync(path.dirname(file), { recursive: true });
  using opened = openScoped(file, isNew ? 'w' : 'r+');
  writeSync(opened.descriptor, bytes, 0, bytes.length, 0);
  fsyncSync(opened.descriptor);
  if (isNew) syncDirectory(path.dirname(file));
}

/** Writes a file in pieces and syncs it. */
export async function writeBootFile(file: string, content: AsyncIterable<Uint8Array>): Promise<void> {
  makeDirectories(path.dirname(file));
  const descriptor = openSync(file, 'w');
  try {
    for await (const piece of content) {
      for (let written = 0; written < piece.length;) written += writeSync(descriptor, piece, written);
    }
    fsyncSync(descriptor);
  } finally {
    closeSync(descriptor);
  }
  syncDirectory(path.dirname(file));
}

function makeDirectories(directory: string): void {
  const first = mkdirSync(directory, { recursive: true });
  if (first !== undefined) syncDirectory(path.dirname(first));
}

/** Removes files or directories durably. Missing ones are ignored. */
export function removeDurably(files: readonly string[]): void {
  for (const file of files) {
    if (!existsSync(file)) continue;
    rmSync(file, { recursive: true });
    syncDirectory(path.dirname(file));
  }
}

/** The total size of these files. Removing them frees at least as many bytes. */
export function sizeOfFiles(files: readonly string[]): number {
  return files.reduce((sum, file) => sum + statSync(file).size, 0);
}
