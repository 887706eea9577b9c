/** Fetches parts of one npm package, without its dependencies, and checks its hash. */

import { createHash } from 'node:crypto';
import { existsSync } from 'node:fs';
import { mkdir, readdir, readFile, rename, rm } from 'node:fs/promises';
import path from 'node:path';
import { BuildError } from '../build-error.ts';
import type { Cache } from '../cache/cache.ts';
import { runNpm } from '../process/npm.ts';
import { run } from '../process/run.ts';

interface WantedPackage {
  /** With its version. */
  readonly name: string;
  readonly integrity: string;
  /** The package's content, for messages. */
  readonly purpose: string;
  readonly parts: readonly string[];
}

/**
 * Unpacks the package into `directory/package/`.
 * @param downloads Keeps the archive beside Debian's packages, so that the downloads suffice for a build.
 */
export async function fetchNpmPackage(
  directory: string,
  item: WantedPackage,
  downloads?: { readonly cache: Cache; readonly offline: boolean },
): Promise<void> {
  const folder = downloads ? path.join(downloads.cache.directory, 'packages') : directory;
  const archive = path.join(folder, `${createHash('sha256').update(item.integrity).digest('hex')}.tgz`);
  if (!existsSync(archive)) {
    if (downloads?.offline)
      throw new BuildError('offline', `The cache lacks ${item.name}: run once without --offline.`);
    await mkdir(folder, { recursive: true });
    await rename(await download(directory, item), archive);
  }
  try {
    checkIntegrity(await readFile(archive), item.name, item.integrity);
  } catch (error) {
    await rm(archive);
    throw error;
  }
  await run('tar', ['-xzf', archive, '-C', directory, ...item.parts.map((part) => `package/${part}`)]);
  if (!downloads) await rm(archive);
}

async function download(directory: string, { name, purpose }: WantedPackage): Promise<string> {
  await runNpm(['pack', name, '--pack-destination', directory]).catch((cause) => {
    throw new BuildError(
      'command-failed',
      `npm could not fetch ${name}, which contains ${purpose}. Check whether npm reaches its registry: npm view ${name} version`,
      { cause },
    );
  });
  return path.join(directory, (await readdir(directory)).find((file) => file.endsWith('.tgz')) ?? '');
}

/** @throws BuildError if the hash of the bytes differs from the pinned one. */
export function checkIntegrity(archive: Uint8Array, name: string, integrity: string): void {
  const algorithm = integrity.split('-')[0] ?? '';
  const found = `${algorithm}-${createHash(algorithm).update(archive).digest('base64')}`;
  if (found === integrity) return;
  throw new BuildError(
    'damaged-input',
    `npm delivered ${name} with the hash ${found}; the pinned hash is ${integrity}.`,
  );
}
