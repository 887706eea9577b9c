/** The kernel's random ID of this boot. */
import { readOrEmpty } from './files/optional-files.ts';

export const bootIdFile = '/proc/sys/kernel/random/boot_id';

/** Returns a UUID, or '' if the system does not provide one. */
export function readBootId(): string {
  return readOrEmpty(bootIdFile).trim();
}
