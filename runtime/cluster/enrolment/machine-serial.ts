/**
 * Reads the machine's serial number from its firmware or its board's device tree. Nothing proves that the
 * number is genuine.
 */

import { readOrEmpty } from '../../base/files/optional-files.ts';
import { cleanSerial } from '../vouchers/format/clean-serial.ts';

/** The first file with a usable serial number counts. */
const sources = ['/sys/class/dmi/id/product_serial', '/proc/device-tree/serial-number'] as const;

/** Returns null if the machine has no serial number. */
export function readMachineSerial(): string | null {
  for (const file of sources) {
    const serial = cleanSerial(readOrEmpty(file, 'latin1'));
    if (serial !== null) return serial;
  }
  return null;
}
