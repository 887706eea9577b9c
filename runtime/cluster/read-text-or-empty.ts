/** Reads files that only inform, and that a sandbox may hide. */
import { readFileSync } from '../base/host/files.ts';

/** Returns '' if the file cannot be read. */
export function readTextOrEmpty(file: string, encoding: BufferEncoding = 'utf8'): string {
  try {
    return readFileSync(file, encoding);
  } catch {
    return '';
  }
}
