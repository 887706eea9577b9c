/** Removes files that interrupted builds left in the cache. */
import { lstat, readdir, rm } from 'node:fs/promises';
import path from 'node:path';
import type { Cache } from './cache.ts';
import { ownerState } from './owner.ts';
import { workKinds } from './temporary.ts';

/** The age above which work with an unknown owner counts as abandoned. No build runs this long. */
const abandonedMilliseconds = 24 * 60 * 60 * 1000;

/** Deletes abandoned work, but nothing that belongs to a running process. */
export async function sweepCache(cache: Cache, now = Date.now()): Promise<void> {
  for (const name of await readdir(cache.directory).catch(() => [])) {
    const directory = path.join(cache.directory, name);
    const isWork = workKinds.some((kind) => kind === name);
    for (const entry of await readdir(directory).catch(() => [])) {
      const file = path.join(directory, entry);
      if (!(isWork || entry.startsWith('.')) || !(await isAbandoned(file, now))) continue;
      // Ignore errors: the files may belong to another user, or a killed build's compiler may still write
      // there. The next build tries again.
      await rm(file, { recursive: true, force: true }).catch(() => {});
    }
  }
}

async function isAbandoned(file: string, now: number): Promise<boolean> {
  const owner = ownerState(path.basename(file));
  if (owner !== 'unknown') return owner === 'ended';
  const status = await lstat(file).catch(() => null);
  // Use ctime, because unpacking a package gives the directory an old mtime.
  return status !== null && now - status.ctimeMs > abandonedMilliseconds;
}
