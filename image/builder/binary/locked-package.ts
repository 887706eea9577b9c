/** Reads the versions and content hashes of the npm packages that go into the executable. */
import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { BuildError } from '../../base/build-error.ts';

/**
 * The production part of package-lock.json, which `image/dev/references.ts` writes. npm leaves its own lock
 * file out of every package and every installation from git.
 */
export const lockFile = 'image/launch/locked-packages.json';

export interface LockedPackage {
  readonly version: string;
  readonly integrity: string;
  /** Set for a packager that only a checkout has. */
  readonly dev?: boolean;
}

/** Returns the packages by their folders, such as `node_modules/yaml`. */
export async function readLockedPackages(checkout: string): Promise<Record<string, LockedPackage>> {
  const file = path.join(checkout, lockFile);
  try {
    return JSON.parse(await readFile(file, 'utf8'));
  } catch (cause) {
    const message = `${file} is missing or damaged: install Trivet again, or restore the file from git.`;
    throw new BuildError('damaged-input', message, { cause });
  }
}

/** @throws BuildError if the lock file does not list the package. */
export async function lockedPackage(checkout: string, name: string): Promise<LockedPackage> {
  const entry = (await readLockedPackages(checkout))[`node_modules/${name}`];
  if (entry === undefined)
    throw new BuildError('damaged-input', `${lockFile} does not name ${name}: restore it from git.`);
  return entry;
}
