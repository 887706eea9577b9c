/** Temporary directories that do not pile up when the agent is killed. */
import path from 'node:path';
import { readdir, rm } from '../../base/host/async-files.ts';
import { mkdirSync, mkdtempSync } from '../../base/host/files.ts';

const inUse = new Set<string>();

/** The directory is removed when `stack` is disposed. */
export function temporaryIn(parent: string, stack: AsyncDisposableStack): string {
  mkdirSync(parent, { recursive: true, mode: 0o700 });
  const directory = mkdtempSync(`${parent}/`);
  inUse.add(directory);
  return stack.adopt(directory, remove);
}

/** Removes the directories that another process has made. */
export async function removeAbandoned(...parents: readonly string[]): Promise<void> {
  for (const parent of parents)
    for (const entry of await readdir(parent, { withFileTypes: true }).catch(() => [])) {
      const directory = path.join(parent, entry.name);
      if (entry.isDirectory() && !inUse.has(directory)) await remove(directory);
    }
}

async function remove(directory: string): Promise<void> {
  await rm(directory, { recursive: true, force: true });
  inUse.delete(directory);
}
