/** Fetches packages into the cache, where each file is named by its digest. */
import { existsSync } from 'node:fs';
import { mkdir } from 'node:fs/promises';
import path from 'node:path';
import { BuildError } from '../../base/build-error.ts';
import type { Cache } from '../../base/cache/cache.ts';
import { replaceFile } from '../../base/cache/replace-file.ts';
import { withoutLogin } from './mirrors/address.ts';
import { MirrorError } from './mirrors/download.ts';
import { Mirrors } from './mirrors/mirrors.ts';
import { type ListDates, snapshotAddresses } from './mirrors/snapshot.ts';
import type { Package } from './package.ts';

export interface FetchOptions {
  readonly offline: boolean;
  /** Provides the mirrors, and is called only if packages are missing. Default: those of this computer. */
  readonly apt?: () => Promise<{ readonly mirrors: Mirrors }>;
  /** From the lock file, for a snapshot archive. */
  readonly dates?: ListDates | undefined;
}

const parallelDownloads = 4;

/** The package's path in the cache after it was fetched. */
export function packageFile(cache: Cache, item: Package): string {
  return path.join(cache.directory, 'packages', `${item.sha256}${path.extname(item.path)}`);
}

/**
 * Fetches the packages that the cache lacks.
 * @returns how many packages were fetched.
 */
export async function fetchPackages(
  cache: Cache,
  packages: readonly Package[],
  options: FetchOptions,
): Promise<number> {
  const all = [...new Map(packages.map((item) => [item.sha256, item])).values()];
  const missing = all.filter((item) => !existsSync(packageFile(cache, item)));
  if (missing.length === 0) return 0;
  if (options.offline) {
    const names = missing.map((item) => `${item.name} ${item.version}`).join(', ');
    throw new BuildError(
      'offline',
      `The cache lacks ${missing.length} of ${all.length} packages, and --offline forbids fetching them: ${names}`,
    );
  }
  const mirrors = (await options.apt?.())?.mirrors ?? new Mirrors();
  await mkdir(path.join(cache.directory, 'packages'), { recursive: true });
  const waiting = [...missing];
  const work = async (): Promise<void> => {
    for (let item = waiting.shift(); item !== undefined; item = waiting.shift())
      await replaceFile(packageFile(cache, item), await fetchPackage(mirrors, item, options.dates ?? {}));
  };
  await Promise.all(Array.from({ length: parallelDownloads }, work)).finally(() => waiting.splice(0));
  return missing.length;
}

/** Asks the mirror first, because snapshot archives are slow and limit their clients. */
async function fetchPackage(mirrors: Mirrors, item: Package, dates: ListDates): Promise<Buffer> {
  const { snapshot } = mirrors.settings;
  try {
    const { url } = await mirrors.find(item.archive);
    return await fetchFirst(mirrors, item, [`${url}/${item.path}`], 'mirror');
  } catch (error) {
    if (snapshot === null || !(error instanceof BuildError)) throw error;
    return fetchFirst(mirrors, item, snapshotAddresses(snapshot, item, dates), 'snapshot archive');
  }
}

type Server = 'mirror' | 'snapshot archive';

async function fetchFirst(
  mirrors: Mirrors,
  item: Package,
  [url = '', ...others]: readonly string[],
  server: Server,
): Promise<Buffer> {
  try {
    return await mirrors.download(url, item);
  } catch (cause) {
    if (!(cause instanceof MirrorError)) throw cause;
    if (cause.code === 'missing' && others.length > 0) return fetchFirst(mirrors, item, others, server);
    throw new BuildError(
      'packages',
      `The package ${item.name} ${item.version} ${explain(cause, server)}\n  ${withoutLogin(url)}: ${cause.message}`,
      { cause },
    );
  }
}

function explain({ code }: MirrorError, server: Server): string {
  switch (code) {
    case 'foreign':
      return `from the ${server} is not the expected file. Either the lock file was changed, or the ${server} or a proxy is broken. The file was not used.`;
    case 'missing':
      return server === 'mirror'
        ? 'is no longer on the mirror, because Debian keeps only current versions. Name a snapshot archive with --snapshot URL, or the exported inputs with --inputs DIR. For current versions, build without --lock.'
        : 'is not in the snapshot archive. Check its address, or name the exported inputs with --inputs DIR.';
    case 'network':
      return `cannot be fetched from the ${server}. Check the network.`;
  }
}
