/** Removes files that interrupted builds have left. */
import { lstat, readdir, rm } from 'node:fs/promises';
import path from 'node:path';
import type { Cache } from './cache.ts';
import { isUnfinished, ownerState } from './owner.ts';
import { workKinds } from './temporary.ts';

/** The age above which work with an unknown owner counts as abandoned. No build runs this long. */
const abandonedMilliseconds = 24 * 60 * 60 * 1000;

/** Deletes abandoned work, but nothing that belongs to a running process. */
export async function sweepCache(cache: Cache, now = Date.now()): Promise<void> {
  for (const name of await readdir(cache.directory).catch(() => [])) {
    const isWork = workKinds.some((kind) => kind === name);
    await sweep(path.join(cache.directory, name), (entry) => isWork || entry.startsWith('.'), now);
  }
}

/** Deletes what killed processes have left of their attempts to write this file. */
export function sweepBeside(file: string): Promise<void> {
  return sweep(path.dirname(file), (entry) => isUnfinished(entry, path.basename(file)), Date.now());
}

async function sweep(directory: string, isWork: (entry: string) => boolean, now: number): Promise<void> {
  for (const entry of await readdir(directory).catch(() => [])) {
    const file = path.join(directory, entry);
    if (!isWork(entry) || !(await isAbandoned(file, now))) continue;
    // Ignore errors: the files may belong to another user, or a killed build's compiler may still write
    // there. The next build tries again.
    await rm(file, { recursive: true, force: true }).catch(() => {});
  }
}

async function isAbandoned(file: string, now: number): Promise<boolean> {
  const owner = ownerState(path.basename(file));
  if (owner !== 'unknown') return owner === 'ended';
  const status = await lstat(file).catch(() => null);
  // Use ctime, because unpacking a package gives the directory an old mtime.
  return status !== null && now - status.ctimeMs > abandonedMilliseconds;
}
