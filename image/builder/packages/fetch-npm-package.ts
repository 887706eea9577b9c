/** Fetches npm packages without their dependencies, and keeps their archives beside Debian's packages. */
import { createHash } from 'node:crypto';
import { existsSync } from 'node:fs';
import { mkdir, readFile, rm } from 'node:fs/promises';
import path from 'node:path';
import { BuildError } from '../../base/build-error.ts';
import type { Cache } from '../../base/cache/cache.ts';
import { replaceFile } from '../../base/cache/replace-file.ts';
import { temporaryDirectory } from '../../base/cache/temporary.ts';
import { runNpm } from '../../base/process/npm.ts';
import { extractTar, readTarFile } from './archives/tar.ts';

export interface NpmPackage {
  readonly name: string;
  readonly version: string;
  readonly integrity: string;
}

export interface Downloads {
  readonly cache: Cache;
  readonly offline: boolean;
}

export function npmFile(cache: Cache, { integrity }: NpmPackage): string {
  return path.join(
    cache.directory,
    'packages',
    `${createHash('sha256').update(integrity).digest('hex')}.tgz`,
  );
}

/** Fetches the archives that the cache lacks, with the user's npm and its registry. */
export async function fetchNpmPackages(
  items: readonly NpmPackage[],
  { cache, offline }: Downloads,
): Promise<void> {
  const missing = items.filter((item) => !existsSync(npmFile(cache, item)));
  const names = [...new Set(missing.map(({ name, version }) => `${name}@${version}`))];
  if (names.length === 0) return;
  if (offline)
    throw new BuildError('offline', `The cache lacks ${names.join(', ')}: run once without --offline.`);
  await using work = await temporaryDirectory(cache, 'packaging');
  await runNpm(['pack', ...names, '--pack-destination', work.directory]).catch((cause: Error) => {
    throw new BuildError(
      'command-failed',
      `npm could not fetch packages for the executable. Check whether npm reaches its registry: npm view ${names[0]} version\n${cause.message}`,
      { cause },
    );
  });
  await mkdir(path.join(cache.directory, 'packages'), { recursive: true });
  for (const item of missing) {
    const name = `${item.name.replace('@', '').replace('/', '-')}-${item.version}.tgz`;
    const archive = await readFile(path.join(work.directory, name));
    checkIntegrity(archive, item.name, item.integrity);
    await replaceFile(npmFile(cache, item), archive);
  }
}

/** @param parts the files and folders to write into `directory`. Default: all. */
export async function extractNpmPackage(
  item: NpmPackage,
  downloads: Downloads,
  directory: string,
  parts?: readonly string[],
): Promise<void> {
  await fetchNpmPackages([item], downloads);
  const archive = npmFile(downloads.cache, item);
  try {
    checkIntegrity(await readFile(archive), item.name, item.integrity);
  } catch (error) {
    await rm(archive);
    throw error;
  }
  // As npm does, take only files, and drop the top folder whatever its name.
  const files = (await readTarFile(archive))
    .filter(({ kind }) => kind === 'file')
    .map((file) => ({ ...file, name: file.name.replace(/^[^/]*\//, ''), mode: (file.mode & 0o755) | 0o644 }))
    .filter(({ name }) => parts?.some((part) => `${name}/`.startsWith(`${part}/`)) ?? true);
  await extractTar(files, directory);
}

export function hasIntegrity(archive: Uint8Array, integrity: string): boolean {
  return hashLike(archive, integrity) === integrity;
}

/** @throws BuildError if the hash of the bytes differs from the pinned one. */
export function checkIntegrity(archive: Uint8Array, name: string, integrity: string): void {
  if (hasIntegrity(archive, integrity)) return;
  throw new BuildError(
    'damaged-input',
    `npm delivered ${name} with the hash ${hashLike(archive, integrity)}; the pinned hash is ${integrity}.`,
  );
}

function hashLike(archive: Uint8Array, integrity: string): string {
  const algorithm = integrity.split('-')[0] ?? '';
  return `${algorithm}-${createHash(algorithm).update(archive).digest('base64')}`;
}
