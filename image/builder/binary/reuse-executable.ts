/**
 * Finds the executable of an earlier build by the dates of its sources. `buildExecutable` finds it by the
 * content of its bundles, and making them takes seconds.
 */
import { readdirSync, statSync } from 'node:fs';
import path from 'node:path';
import { commitOf } from '../../../runtime/base/version.ts';
import { cacheKey, useIfCached } from '../../base/cache/cache.ts';
import { CheckedFiles } from '../../base/cache/checked-files.ts';
import type { BinaryOptions, Executable } from './binary.ts';
import type { Toolchain } from './static/toolchain.ts';

export type ShippedExecutable = Pick<Executable, 'file' | 'nodeVersion' | 'notices'>;

type Options = Omit<BinaryOptions, 'entryPoints' | 'progress'> & { readonly toolchain: Toolchain };

interface Earlier {
  readonly executable: ShippedExecutable;
  /** The bundled files of npm packages, and the result of `stampOf` for them. */
  readonly libraries: readonly string[];
  readonly stamp: string;
}

const limits = { files: 24, bytes: 2 ** 26 };

export async function provideExecutable(options: Options, build = buildAnew): Promise<ShippedExecutable> {
  const { checkout, cache, architecture, version, toolchain, withInstaller } = options;
  const records = await CheckedFiles.open(cache, 'executable-records');
  const settings = [architecture.name, version, withInstaller, toolchain.identity, toolchain.linked.packages];
  const name = cacheKey([settings, commitOf(checkout), stampOf(listSources(checkout))]);
  const text = await records.readWhole(name);
  const earlier = text && (JSON.parse(String(text)) as Earlier);
  const isCurrent = earlier && earlier.stamp === stampOf(earlier.libraries);
  if (isCurrent && (await useIfCached(path.dirname(earlier.executable.file)))) return earlier.executable;
  const { file, nodeVersion, notices, sources } = await build(options);
  const executable = { file, nodeVersion, notices };
  // An installed Trivet bundles the packages of its lock file from the cache, through temporary links.
  const libraries = sources.filter((one) => one.startsWith(path.join(checkout, 'node_modules/')));
  const record: Earlier = { executable, libraries, stamp: stampOf(libraries) };
  await records.write(name, [Buffer.from(JSON.stringify(record))]);
  await records.trim(limits);
  return executable;
}

async function buildAnew(options: Options): Promise<ShippedExecutable & Pick<Executable, 'sources'>> {
  return (await import('./binary.ts')).buildExecutable(options);
}

/** Lists all of Trivet's own files that the executable can depend on. */
function listSources(checkout: string): readonly string[] {
  const inFolders = ['image', 'runtime'].flatMap((folder) =>
    readdirSync(path.join(checkout, folder), { recursive: true, withFileTypes: true })
      .filter((entry) => !entry.isDirectory() && !entry.name.endsWith('.test.ts'))
      .map((entry) => path.join(entry.parentPath, entry.name)),
  );
  const others = ['LICENSE', 'package.json', 'package-lock.json', 'tsconfig.json'];
  return [...inFolders, ...others.map((name) => path.join(checkout, name))].sort();
}

/** Changes whenever one of the files does. No program can set a file's ctime back. */
function stampOf(files: readonly string[]): string {
  return cacheKey(
    files.map((file) => {
      const status = statSync(file, { throwIfNoEntry: false });
      return [file, status?.size, status?.ino, status?.ctimeMs];
    }),
  );
}
