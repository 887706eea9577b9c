/**
 * Reads the version in each slot, and whether that version has passed its trial, from the boot partition.
 * Supports all boot chains (updates/formats.md, "Files on the boot partition").
 */

import path from 'node:path';
import type { OtherSlot } from '../../admin/protocol.ts';
import { existsSync, readdirSync, readFileSync } from '../../base/host/files.ts';
import { readBiosTries } from './bios/bios-tries.ts';
import { decodeEnvironment } from './boot-environment.ts';
import { type Device, otherSlot, type Slot } from './device.ts';
import { isStartable, readImageVersion } from './kernel-image.ts';
import { readSlotNote } from './notes.ts';
import { stateBySelection } from './pi-firmware/trial-state.ts';
import { withNote } from './slot-note.ts';
import { UpdateError } from './update-error.ts';

/**
 * `empty`: the slot has nothing that can be started. `good`: the slot has passed its trial, or was never on
 * trial. `trial`: the slot is being tried, now or at the next start. `failed`: all its tries are used up.
 * `staged`: it has got no tries yet.
 */
export type SlotState = OtherSlot['state'];

export interface SlotStatus {
  readonly slot: Slot;
  readonly state: SlotState;
  /** Null if the slot is empty, or if its kernel image names no version. */
  readonly version: string | null;
}

export interface BootState {
  readonly running: SlotStatus;
  readonly other: OtherSlot;
}

export const maxTries = 3;
export const entryPattern = /^trivet-([ab])(?:\+(\d+)(?:-\d+)?)?\.efi$/;

interface Entry {
  readonly file: string;
  readonly slot: Slot;
  /** Null if the file's name has no counter, which means that the slot is good. */
  readonly triesLeft: number | null;
}

export function entriesDirectory(device: Pick<Device, 'paths'>): string {
  return path.join(device.paths.bootPartition, 'EFI', 'Linux');
}

/** The directory with the slot's device trees and signed heads. */
export function bootFilesDirectory(device: Pick<Device, 'paths'>, slot: Slot): string {
  return path.join(device.paths.bootPartition, 'trivet', slot);
}

export function environmentFile(device: Device, name: 'slots' | 'tries'): string {
  return path.join(device.paths.bootPartition, 'trivet', `${name}.env`);
}

/** The paths of a slot's kernel images: usually one or none. A power cut during `markGood` may leave two. */
export function kernelImagesOf(device: Device, slot: Slot): readonly string[] {
  return readEntries(device)
    .filter((entry) => entry.slot === slot)
    .map(({ file }) => file);
}

/** @throws `UpdateError` if the boot partition cannot be read. */
export function readBootState(device: Device): BootState {
  const entries = readEntries(device).filter(({ file }) => isStartable(file));
  const environments = device.image.bootChain === 'u-boot' ? readEnvironments(device) : null;
  const decide = (slot: Slot, isRunning: boolean): SlotStatus => {
    const own = entries.filter((entry) => entry.slot === slot);
    const [first] = own;
    if (first === undefined && !isRunning) return { slot, state: 'empty', version: null };
    // The version of the running slot is in `image.json`, so its kernel image is not needed.
    const version = isRunning ? device.image.version : readImageVersion(first!.file);
    if (device.image.bootChain === 'pi-firmware')
      return { slot, state: stateBySelection(device, slot), version };
    const state =
      environments === null
        ? stateByCounter(own, isRunning, readBiosTries(device, slot))
        : stateByEnvironment(environments, slot, isRunning);
    return { slot, state, version };
  };
  const other = withNote(decide(otherSlot(device.slot), false), readSlotNote(device.paths));
  return { running: decide(device.slot, true), other };
}

function readEntries(device: Device): readonly Entry[] {
  const directory = entriesDirectory(device);
  let names: string[];
  try {
    names = readdirSync(directory);
  } catch (cause) {
    const text = `The boot partition cannot be read: ${(cause as Error).message}`;
    throw new UpdateError('device', text, { cause });
  }
  return names.sort().flatMap((name) => {
    const match = entryPattern.exec(name);
    if (match === null) return [];
    const triesLeft = match[2] === undefined ? null : Number(match[2]);
    return [{ file: path.join(directory, name), slot: match[1] as Slot, triesLeft }];
  });
}

/**
 * Returns the state of a slot from the counters in the names of its kernel images. systemd-boot decrements
 * the counter before it starts the image. So during the last try the counter is 0, but the system is still on
 * trial.
 */
function stateByCounter(entries: readonly Entry[], isRunning: boolean, biosTries: number): SlotState {
  const isGood = entries.some(({ triesLeft }) => triesLeft === null);
  if (isGood || entries.length === 0) return 'good';
  const hasTries = biosTries < maxTries && entries.some(({ triesLeft }) => triesLeft !== 0);
  return isRunning || hasTries ? 'trial' : 'failed';
}

interface Environments {
  readonly slots: Readonly<Record<string, string>>;
  readonly tries: Readonly<Record<string, string>>;
}

/** Reads `slots.env` and `tries.env`. Missing or damaged files count as empty, as in the boot script. */
function readEnvironments(device: Device): Environments {
  const read = (name: 'slots' | 'tries'): Readonly<Record<string, string>> => {
    const file = environmentFile(device, name);
    return (existsSync(file) ? decodeEnvironment(readFileSync(file)) : null) ?? {};
  };
  return { slots: read('slots'), tries: read('tries') };
}

function stateByEnvironment({ slots, tries }: Environments, slot: Slot, isRunning: boolean): SlotState {
  if (slots.trial !== slot) return 'good';
  if (isRunning) return 'trial';
  const isUsedUp = tries.tried === slots.id && Number(tries.count) >= maxTries;
  return isUsedUp ? 'failed' : 'trial';
}
