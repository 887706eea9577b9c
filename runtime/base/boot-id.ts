/** The kernel's random ID of this boot. */
import { readFileSync } from './host/files.ts';

export const bootIdFile = '/proc/sys/kernel/random/boot_id';

/** Returns a UUID, or '' if the system does not provide one. */
export function readBootId(): string {
  try {
    return readFileSync(bootIdFile, 'utf8').trim();
  } catch {
    return '';
  }
}
