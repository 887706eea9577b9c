/**
 * The builder's cache: directories named by the hash of their inputs. A directory is always complete, because
 * it is filled under a temporary name and renamed at the end.
 */
import { createHash, randomBytes } from 'node:crypto';
import { existsSync } from 'node:fs';
import { mkdir, readdir, rename, rm, stat, utimes } from 'node:fs/promises';
import os from 'node:os';
import path from 'node:path';
import { takeTurn } from './turn.ts';

export interface Cache {
  readonly directory: string;
}

/** The number of results to keep for each stage; the least recently used are deleted first. */
const keptPerStage = 12;
/** Results that were used this recently are never deleted, because another build may be reading them. */
const inUseMilliseconds = 60 * 60 * 1000;

/** Returns the user's cache: the directory `$XDG_CACHE_HOME/trivet`, or `~/.cache/trivet`. */
export function openCache(environment: NodeJS.ProcessEnv = process.env): Cache {
  const base = environment.XDG_CACHE_HOME || path.join(os.homedir(), '.cache');
  return { directory: path.join(base, 'trivet') };
}

/**
 * The key of a stage's result: the hash of its inputs, which must be plain data. The same data in a different
 * order gives a different key.
 */
export function cacheKey(inputs: unknown): string {
  return createHash('sha256').update(JSON.stringify(inputs)).digest('hex').slice(0, 32);
}

/**
 * Returns the directory that `make` filled for this key, now or in an earlier build. `make` gets an empty
 * directory, which is deleted if `make` fails. If several builds need the same result, one makes it and the
 * others wait.
 */
export async function cached(
  cache: Cache,
  stage: string,
  key: string,
  make: (directory: string) => Promise<void>,
): Promise<string> {
  const stageDirectory = path.join(cache.directory, stage);
  const finished = path.join(stageDirectory, key);
  if (await isThere(finished)) return finished;
  await mkdir(stageDirectory, { recursive: true });
  await using turn = await takeTurn(path.join(stageDirectory, `.${key}.turn`));
  if (turn.hasWaited && (await isThere(finished))) return finished;
  // The name contains the process id, so that `sweepCache` in another build sees that the directory is in
  // use.
  const unique = `${randomBytes(4).toString('hex')}.${process.pid}`;
  const unfinished = path.join(stageDirectory, `.${key}.${unique}`);
  await mkdir(unfinished, { recursive: true });
  try {
    await make(unfinished);
    // Unpacking a package gives the directory an old date. Replace it by the time of the last use.
    const now = new Date();
    await utimes(unfinished, now, now);
    await rename(unfinished, finished).catch((error: NodeJS.ErrnoException) => {
      // These codes mean that the directory already exists. This happens if this process was suspended and
      // lost its lock, and another build made the same result meanwhile.
      if (error.code !== 'ENOTEMPTY' && error.code !== 'EEXIST') throw error;
    });
  } finally {
    await rm(unfinished, { recursive: true, force: true });
  }
  await dropOldest(stageDirectory, finished);
  return finished;
}

/** Whether the result exists. Also records the time of this use. */
async function isThere(finished: string): Promise<boolean> {
  if (!existsSync(finished)) return false;
  const now = new Date();
  await utimes(finished, now, now);
  return true;
}

async function dropOldest(stageDirectory: string, keep: string): Promise<void> {
  const names = (await readdir(stageDirectory)).filter((name) => !name.startsWith('.'));
  if (names.length <= keptPerStage) return;
  const used = await Promise.all(
    names.map(async (name) => {
      const entry = path.join(stageDirectory, name);
      return { entry, usedAt: (await stat(entry)).mtimeMs };
    }),
  );
  used.sort((a, b) => b.usedAt - a.usedAt);
  const before = Date.now() - inUseMilliseconds;
  for (const { entry, usedAt } of used.slice(keptPerStage)) {
    if (entry !== keep && usedAt < before) await rm(entry, { recursive: true, force: true });
  }
}
