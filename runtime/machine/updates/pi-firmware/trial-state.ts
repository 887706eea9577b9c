/**
 * Reads the state of a trial on a Raspberry Pi 5. Its firmware counts the starts in eight bits, and a loss of
 * power clears the counter.
 */
import path from 'node:path';
import { existsSync, readFileSync } from '../../../base/host/files.ts';
import type { Device, Slot } from '../device.ts';
import { UpdateError } from '../update-error.ts';
import { decodeSelection, type SlotSelection, type Trial } from './slot-selection.ts';

const counterValues = 256;

export function configFile(device: Device): string {
  return path.join(device.paths.bootPartition, 'config.txt');
}

/** @throws `UpdateError` `device` */
export function readSelection(device: Device): SlotSelection {
  const file = configFile(device);
  const selection = existsSync(file) ? decodeSelection(readFileSync(file)) : null;
  if (selection !== null) return selection;
  throw new UpdateError(
    'device',
    `The first 512 bytes of config.txt on the boot partition were changed, so no update can be installed. Restore the file from the image, with os_prefix=trivet/${device.slot}/, and add your settings at its end.`,
  );
}

export function stateBySelection(device: Device, slot: Slot): 'good' | 'trial' | 'failed' {
  const { good, trial } = readSelection(device);
  if (slot === good || trial === null) return 'good';
  if (slot === device.slot) return 'trial';
  return trial === 'failed' || hasFallenBack(device, trial) ? 'failed' : 'trial';
}

/** Whether the previous start was the trial. */
export function hasFallenBack(device: Device, trial: Trial): boolean {
  return readBootCount(device) === (trial.bootCount + 1) % counterValues;
}

/**
 * The counter's value at the next restart. Null without a counter. Also null if a start after a loss of power
 * may have the same value, because pulling the plug must always lead to the good slot.
 */
export function nextBootCount(device: Device): number | null {
  const next = ((readBootCount(device) ?? 0) + 1) % counterValues;
  return next > 1 ? next : null;
}

/** @throws `UpdateError` `device` if no trial is possible. */
export function requireNextBootCount(device: Device): number {
  const next = nextBootCount(device);
  if (next !== null) return next;
  throw new UpdateError(
    'device',
    readBootCount(device) === null
      ? "The firmware does not count starts, so a failed update could not be rolled back. Update the board's EEPROM to the newest version. It must be of March 2025 or later, and of June 2025 for NVMe."
      : "The firmware's counter of starts is wrapping around, so a failed update could not be rolled back safely. Restart the machine twice, then install the update again.",
  );
}

function readBootCount({ paths }: Device): number | null {
  const bytes = existsSync(paths.bootCount) ? readFileSync(paths.bootCount) : null;
  return bytes?.length === 4 ? bytes.readUInt32BE() : null;
}
