/** Reads the version and the content hash of a package from npm's lock file. */
import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { BuildError } from '../../base/build-error.ts';

/** npm's lock file. An npm package can contain it only under this name, not as package-lock.json. */
export const lockFile = 'package-lock.json';

export interface LockedPackage {
  readonly version: string;
  readonly integrity: string;
}

/** @throws BuildError if the lock file does not list the package. */
export async function lockedPackage(checkout: string, name: string): Promise<LockedPackage> {
  const text = await readFile(path.join(checkout, lockFile), 'utf8');
  const lock = JSON.parse(text) as { packages: Record<string, LockedPackage> };
  const entry = lock.packages[`node_modules/${name}`];
  if (entry?.integrity === undefined) {
    throw new BuildError('damaged-input', `${lockFile} does not name ${name}: restore it from git.`);
  }
  return entry;
}
