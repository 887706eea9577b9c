/**
 * The builder's cache: directories named by the hash of their inputs. A directory is always complete, because
 * it is filled under a temporary name and renamed at the end.
 */
import { createHash } from 'node:crypto';
import { chmod, mkdir, rename, rm } from 'node:fs/promises';
import os from 'node:os';
import path from 'node:path';
import { lastUse, leastRecentlyUsed, markUsed } from './last-use.ts';
import { unfinishedPath } from './owner.ts';
import { takeTurn } from './turn.ts';

export interface Cache {
  readonly directory: string;
}

/** The number of results to keep for each stage; the least recently used are deleted first. */
const keptPerStage = 12;
/** Results that were used this recently are never deleted, because another build may be reading them. */
const inUseMilliseconds = 60 * 60 * 1000;
/** The results that this process has made and no other has used, with the times of their last use. */
const ownResults = new Map<string, number | null>();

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
  await mkdir(stageDirectory, { recursive: true });
  // Container images and rendered charts can have passwords. A cache of another owner is that user's choice.
  await chmod(cache.directory, 0o700).catch((error: NodeJS.ErrnoException) => {
    if (error.code !== 'EPERM') throw error;
  });
  {
    await using _turn = await takeTurnFor(finished);
    const usedAt = await lastUse(finished);
    const isOwn = usedAt === null || usedAt === ownResults.get(finished);
    const isMade = await markUsed(finished);
    if (!isMade) await makeResult(finished, make);
    if (isOwn) ownResults.set(finished, await lastUse(finished));
    else ownResults.delete(finished);
    if (isMade) return finished;
  }
  for (const result of await leastRecentlyUsed(stageDirectory, keptPerStage))
    await dropIf(result, (usedAt) => usedAt < Date.now() - inUseMilliseconds);
  return finished;
}

/** Keeps a result of `cached` for this build. Returns false if the cache no longer has it. */
export async function useIfCached(result: string): Promise<boolean> {
  if ((await lastUse(result)) === null) return false;
  await using _turn = await takeTurnFor(result);
  return await markUsed(result);
}

/**
 * Deletes the results of these stages that only this process has used, and not since the time `before`. A
 * command that builds again and again calls this, because an hour of its results could fill the disk.
 */
export async function dropOwnResults(stages: readonly string[], before: number): Promise<void> {
  for (const [result, ownUse] of ownResults) {
    if (!stages.includes(path.basename(path.dirname(result))) || ownUse === null || ownUse >= before)
      continue;
    await dropIf(result, (usedAt) => usedAt === ownUse);
    ownResults.delete(result);
  }
}

function takeTurnFor(result: string): Promise<AsyncDisposable> {
  return takeTurn(path.join(path.dirname(result), `.${path.basename(result)}.turn`));
}

async function makeResult(finished: string, make: (directory: string) => Promise<void>): Promise<void> {
  const unfinished = unfinishedPath(finished);
  await mkdir(unfinished);
  try {
    await make(unfinished);
    // Unpacking a package gives the directory an old date. Replace it by the time of the last use.
    await markUsed(unfinished);
    await rename(unfinished, finished).catch((error: NodeJS.ErrnoException) => {
      // These codes mean that the directory already exists. This happens if this process was suspended and
      // lost its lock, and another build made the same result meanwhile.
      if (error.code !== 'ENOTEMPTY' && error.code !== 'EEXIST') throw error;
    });
  } finally {
    await rm(unfinished, { recursive: true, force: true });
  }
}

async function dropIf(result: string, isUnused: (usedAt: number) => boolean): Promise<void> {
  const dropped = unfinishedPath(result);
  {
    await using _turn = await takeTurnFor(result);
    const usedAt = await lastUse(result);
    if (usedAt === null || !isUnused(usedAt)) return;
    // Rename first, so that a build that is killed while it deletes leaves no incomplete result.
    await rename(result, dropped);
  }
  await rm(dropped, { recursive: true, force: true });
}
