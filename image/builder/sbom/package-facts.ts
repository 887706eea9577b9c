/**
 * Reads data about Debian packages from the packages: control fields, licences and the paths of their files.
 * Cached.
 */
import { readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { type Cache, cached, cacheKey } from '../../base/cache/cache.ts';
import { readControlFiles } from '../packages/archives/deb.ts';
import type { TarFile } from '../packages/archives/tar.ts';
import { listContents } from '../packages/contents.ts';
import { packageFile } from '../packages/fetch.ts';
import type { Package } from '../packages/package.ts';
import { licenseOfCopyright } from './copyright-file.ts';

export interface SourcePackage {
  readonly name: string;
  readonly version: string;
}

export interface PackageFacts extends Pick<Package, 'name' | 'version' | 'architecture' | 'sha256'> {
  /** The source package from which the package was built, with its version. */
  readonly source: SourcePackage;
  /** The source packages whose code is compiled into this package, such as the modules of a Go program. */
  readonly builtUsing: readonly SourcePackage[];
  readonly maintainer: string;
  readonly homepage: string | null;
  /** An SPDX expression. Null when the copyright file is not machine-readable. */
  readonly license: string | null;
  /** Relative to the root. `lib/x` is listed as `usr/lib/x`, because /lib is a link to /usr/lib. */
  readonly paths: readonly string[];
}

/** Increase this when the format of the cached data changes. */
const format = 3;

/** @param tree the directory with the unpacked packages. */
export async function readPackageFacts(
  cache: Cache,
  packages: readonly Package[],
  tree: string,
): Promise<readonly PackageFacts[]> {
  // The cached licences depend on this code.
  const source = await readFile(new URL('./copyright-file.ts', import.meta.url), 'utf8');
  const key = cacheKey({ format, packages: packages.map((item) => item.sha256), source });
  const directory = await cached(cache, 'package-facts', key, async (output) => {
    const facts: PackageFacts[] = [];
    for (const item of packages) facts.push(await readFacts(cache, item, tree));
    await writeFile(path.join(output, 'facts.json'), JSON.stringify(facts));
  });
  return JSON.parse(await readFile(path.join(directory, 'facts.json'), 'utf8')) as PackageFacts[];
}

async function readFacts(cache: Cache, item: Package, tree: string): Promise<PackageFacts> {
  const file = packageFile(cache, item);
  const control = (await readControlFiles(file)).get('control') ?? '';
  const copyright = path.join(tree, 'usr/share/doc', item.name, 'copyright');
  const text = await readFile(copyright, 'utf8').catch(() => '');
  return {
    version: item.version,
    architecture: item.architecture,
    sha256: item.sha256,
    ...parseControl(control, item.version),
    license: licenseOfCopyright(text),
    paths: listPaths(await listContents(cache, item)),
  };
}

/** @param control the package's control file. */
export function parseControl(
  control: string,
  version: string,
): Pick<PackageFacts, 'source' | 'builtUsing' | 'maintainer' | 'homepage'> & { readonly name: string } {
  const field = (name: string): string | null =>
    new RegExp(`^${name}: (.+)$`, 'm').exec(control)?.[1] ?? null;
  const name = field('Package') ?? '';
  // The format is "Source: NAME (VERSION)". The name and the version are each omitted if they are the same as
  // the binary package's.
  const [, source = name, sourceVersion = version] =
    /^(\S+)(?: \((.+)\))?$/.exec(field('Source') ?? name) ?? [];
  return {
    name,
    source: { name: source, version: sourceVersion },
    builtUsing: [...control.matchAll(/^(?:Static-)?Built-Using:(.*(?:\n .*)*)/gm)].flatMap(([, list = '']) =>
      [...list.matchAll(/([^\s,]+)\s+\(= ([^)]+)\)/g)].map(([, name = '', version = '']) => ({
        name,
        version,
      })),
    ),
    maintainer: field('Maintainer') ?? 'unknown',
    homepage: field('Homepage'),
  };
}

/** Returns the paths of the files and links. */
export function listPaths(entries: readonly Pick<TarFile, 'name' | 'kind'>[]): string[] {
  return entries
    .filter(({ kind }) => kind !== 'directory')
    .map(({ name }) => name.replace(/^(bin|sbin|lib|lib64)\//, 'usr/$1/'));
}
