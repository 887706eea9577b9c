/** Reads files that may be missing or unreadable at any moment, such as those of /proc and /sys. */
import { readdirSync, readFileSync, readlinkSync } from '../host/files.ts';
import { orNull } from '../or-null.ts';

/** Returns '' if the file cannot be read. */
export function readOrEmpty(file: string, encoding: BufferEncoding = 'utf8'): string {
  return orNull(() => readFileSync(file, encoding)) ?? '';
}

/** Returns the names in a directory; none if it cannot be listed. */
export function namesIn(directory: string): readonly string[] {
  return orNull(() => readdirSync(directory)) ?? [];
}

/** Returns null if the file is no link. */
export function readLinkOrNull(file: string): string | null {
  return orNull(() => readlinkSync(file));
}
