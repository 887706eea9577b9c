/** The kernel's random ID of this boot. */
import { readFileSync } from './host/files.ts';

/** Returns a UUID, or '' if the system does not provide one. */
export function readBootId(): string {
  try {
    return readFileSync('/proc/sys/kernel/random/boot_id', 'utf8').trim();
  } catch {
    return '';
  }
}
