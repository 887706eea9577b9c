/**
 * Copies all downloads of a build out of the cache, and back into it. The folder has the layout of a cache,
 * where files are named by digests, so several builds can share one folder.
 */
import { existsSync } from 'node:fs';
import { copyFile, mkdir, readFile, stat } from 'node:fs/promises';
import path from 'node:path';
import { architectureOf, isArchitectureName } from '../../base/architecture.ts';
import { BuildError } from '../../base/build-error.ts';
import type { Cache } from '../../base/cache/cache.ts';
import { replaceWith } from '../../base/cache/replace-file.ts';
import { checkout } from '../../base/checkout.ts';
import { listLockedPackages } from '../binary/locked-checkout.ts';
import { sha256OfFile } from '../disk/write-disk.ts';
import { blobFile, hasBlob } from '../registry/blob-store.ts';
import { parseManifest } from '../registry/manifest.ts';
import { fetchPackages, packageFile } from './fetch.ts';
import {
  type Downloads,
  fetchNpmPackages,
  hasIntegrity,
  type NpmPackage,
  npmFile,
} from './fetch-npm-package.ts';
import { devicePackages } from './inputs.ts';
import type { InputLock } from './lock.ts';
import type { Package } from './package.ts';

interface Input {
  readonly name: string;
  readonly fileIn: (cache: Cache) => string;
  readonly isIntact: (file: string) => Promise<boolean>;
}

/**
 * Also fetches what only other hosts need, such as the compiler for another processor.
 * @returns the size of the inputs in bytes.
 */
export async function exportInputs(
  lock: InputLock,
  downloads: Downloads,
  directory: string,
): Promise<number> {
  const { cache, offline } = downloads;
  await fetchPackages(cache, debianPackages(lock), { offline, dates: lock.dates });
  await fetchNpmPackages(await npmPackages(lock), downloads);
  let sizeBytes = 0;
  for await (const input of listInputs(lock, cache)) {
    await copyInput(input, cache, { directory });
    sizeBytes += (await stat(input.fileIn(cache))).size;
  }
  return sizeBytes;
}

/** Copies the inputs that the cache lacks. The build fetches those that the folder lacks too. */
export async function importInputs(lock: InputLock, cache: Cache, directory: string): Promise<void> {
  const folder = { directory };
  if (!lock.base.some((item) => existsSync(packageFile(folder, item))))
    throw new BuildError(
      'directory',
      `--inputs ${directory}: no package of the lock file is there. Name the folder that "trivet build --export-inputs" wrote for this image.`,
    );
  for await (const input of listInputs(lock, folder))
    if (existsSync(input.fileIn(folder)) && !existsSync(input.fileIn(cache)))
      await copyInput(input, folder, cache);
}

async function copyInput({ name, fileIn, isIntact }: Input, from: Cache, to: Cache): Promise<void> {
  await mkdir(path.dirname(fileIn(to)), { recursive: true });
  await replaceWith(fileIn(to), async (unfinished) => {
    await copyFile(fileIn(from), unfinished);
    if (!(await isIntact(unfinished)))
      throw new BuildError(
        'damaged-input',
        `${fileIn(from)} (${name}) differs from the lock file: restore it, or delete it so that it is fetched again.`,
      );
  });
}

async function* listInputs(lock: InputLock, source: Cache): AsyncGenerator<Input> {
  for (const item of debianPackages(lock))
    yield { name: item.name, fileIn: (cache) => packageFile(cache, item), isIntact: hasDigest(item.sha256) };
  for (const item of await npmPackages(lock)) {
    const isIntact = async (file: string) => hasIntegrity(await readFile(file), item.integrity);
    yield { name: item.name, fileIn: (cache) => npmFile(cache, item), isIntact };
  }
  for (const { name, digest } of [
    ...(lock.pulled ?? []),
    ...(lock.charts ?? []),
    ...(lock.nodePackages ?? []),
  ])
    yield* listBlobs(name, digest, source);
}

/** Yields an archive, or a manifest with its parts. Local charts and other platforms have no blob. */
async function* listBlobs(name: string, digest: string, source: Cache): AsyncGenerator<Input> {
  if (!hasBlob(source, digest)) return;
  const blob = (one: string): Input => {
    return { name, fileIn: (cache) => blobFile(cache, one), isIntact: hasDigest(one.replace('sha256:', '')) };
  };
  yield blob(digest);
  const bytes = await readFile(blobFile(source, digest));
  if (!/^\s*\{/.test(bytes.toString('latin1', 0, 64))) return;
  const document = parseManifest(bytes);
  if ('manifests' in document)
    for (const part of document.manifests) yield* listBlobs(name, part.digest, source);
  else
    for (const part of [document.config, ...(document.layers ?? [])])
      if (hasBlob(source, part.digest)) yield blob(part.digest);
}

function hasDigest(sha256: string): Input['isIntact'] {
  return async (file) => (await sha256OfFile(file)) === sha256;
}

function debianPackages(lock: InputLock): readonly Package[] {
  const ofHosts = Object.values(lock.hosts).flatMap(({ tools, compiler, kbuild = [] }) => [
    ...tools,
    ...compiler,
    ...kbuild,
  ]);
  const all = [
    ...devicePackages(lock),
    ...lock.libraries,
    ...(lock.headers ?? []),
    ...ofHosts,
    ...(lock.kustomize?.packages ?? []),
  ];
  return [...new Map(all.map((item) => [item.sha256, item])).values()];
}

/** The packages that a build fetches. The other packages of the lock file are installed with Trivet. */
async function npmPackages({ npm, image }: InputLock): Promise<readonly NpmPackage[]> {
  const node = isArchitectureName(image.architecture) ? architectureOf(image.architecture).nodePackage : '';
  return [...(await listLockedPackages(checkout)), ...npm.filter(({ name }) => name === node)];
}
