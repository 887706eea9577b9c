/** Remembers the names of a package's entries, because reading them again means decompressing the package. */
import { mkdir, readFile } from 'node:fs/promises';
import path from 'node:path';
import type { Cache } from '../../base/cache/cache.ts';
import { replaceFile } from '../../base/cache/replace-file.ts';
import { readDebPart } from './archives/deb.ts';
import { listTar, type TarFile } from './archives/tar.ts';
import { packageFile } from './fetch.ts';
import type { Package } from './package.ts';

export async function readContents(cache: Cache, item: Package): Promise<readonly TarFile[]> {
  const entries = listTar(await readDebPart(packageFile(cache, item), 'data'));
  const file = listFile(cache, item);
  await mkdir(path.dirname(file), { recursive: true });
  await replaceFile(file, JSON.stringify(entries.map(({ name, kind }) => ({ name, kind }))));
  return entries;
}

export function listContents(
  cache: Cache,
  item: Package,
): Promise<readonly Pick<TarFile, 'name' | 'kind'>[]> {
  return readFile(listFile(cache, item), 'utf8').then(JSON.parse, () => readContents(cache, item));
}

function listFile(cache: Cache, { sha256 }: Package): string {
  return path.join(cache.directory, 'package-contents', `${sha256}.json`);
}
