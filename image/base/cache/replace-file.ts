/** Writes a file of the cache that other builds may be reading or writing. */
import { rename, rm, writeFile } from 'node:fs/promises';
import { unfinishedPath } from './owner.ts';

/** Readers see the complete old content or the complete new content, also after a power loss. */
export function replaceFile(file: string, content: string | Uint8Array): Promise<void> {
  return replaceWith(file, (unfinished) => writeFile(unfinished, content, { flush: true }));
}

/** `write` creates a hidden file, which then replaces `file`. If `write` rejects, nothing stays. */
export async function replaceWith(file: string, write: (unfinished: string) => Promise<void>): Promise<void> {
  const unfinished = unfinishedPath(file);
  try {
    await write(unfinished);
    await rename(unfinished, file);
  } finally {
    await rm(unfinished, { force: true });
  }
}
