/** Removes files that interrupted builds left in the cache. */
import { readdir, rm, stat } from 'node:fs/promises';
import path from 'node:path';
import type { Cache } from './cache.ts';

/** Directories for work in progress. The names of their subdirectories end with the id of the process. */
const workDirectories = [
  'building',
  'bundling',
  'composing',
  'flashing',
  'inspecting',
  'packaging',
  'patching',
  'verifying',
];
/**
 * The age above which an unfinished result (its name begins with a dot) counts as abandoned. No build runs
 * this long.
 */
const abandonedMilliseconds = 24 * 60 * 60 * 1000;

/** Deletes abandoned work, but nothing that belongs to a running process. */
export async function sweepCache(cache: Cache): Promise<void> {
  for (const name of await namesIn(cache.directory)) {
    const directory = path.join(cache.directory, name);
    const isWork = workDirectories.includes(name);
    for (const entry of await namesIn(directory)) {
      const file = path.join(directory, entry);
      // Unpacking a package gives the directory an old date, so check the process too, not only the age.
      const isAbandoned =
        !isAlive(processIdIn(entry)) && (isWork || (entry.startsWith('.') && (await isOld(file))));
      if (isAbandoned) await rm(file, { recursive: true, force: true });
    }
  }
}

async function namesIn(directory: string): Promise<string[]> {
  return readdir(directory).catch(() => []);
}

function processIdIn(name: string): number {
  return Number(/\d+$/.exec(name)?.[0] ?? 0);
}

function isAlive(processId: number): boolean {
  try {
    return processId > 0 && process.kill(processId, 0);
  } catch (error) {
    // EPERM: the process exists but belongs to another user, who shares the cache.
    return (error as NodeJS.ErrnoException).code === 'EPERM';
  }
}

async function isOld(file: string): Promise<boolean> {
  const status = await stat(file).catch(() => null);
  return status !== null && Date.now() - status.mtimeMs > abandonedMilliseconds;
}
