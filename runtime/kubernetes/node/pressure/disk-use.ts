/**
 * Measures the disk space of directories that this agent may read, such as those with logs. The agent is not
 * allowed to read volumes, so the helper measures them (`measure` in `base/helper.ts`).
 */
import path from 'node:path';
import { lstat, readdir } from '../../../base/host/async-files.ts';

const blockBytes = 512;
/**
 * The errors for a file that has disappeared, that is unreadable for this agent, or whose path is too long.
 */
const ignored = ['ENOENT', 'ENOTDIR', 'EACCES', 'ENAMETOOLONG'];

/** Returns the disk space of a directory in bytes. Files that cannot be read count as empty. */
export async function diskUse(directory: string): Promise<number> {
  let bytes = 0;
  for (const entry of await orElse(readdir(directory, { withFileTypes: true }), [])) {
    const file = path.join(directory, entry.name);
    const { blocks } = await orElse<{ readonly blocks: number }>(lstat(file), { blocks: 0 });
    bytes += blocks * blockBytes + (entry.isDirectory() ? await diskUse(file) : 0);
  }
  return bytes;
}

async function orElse<Result>(result: Promise<Result>, other: Result): Promise<Result> {
  try {
    return await result;
  } catch (error) {
    if (ignored.includes((error as NodeJS.ErrnoException).code ?? '')) return other;
    throw error;
  }
}
