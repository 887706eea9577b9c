/** Provides programs from Debian's packages for tests, without installing them. */
import { mkdir } from 'node:fs/promises';
import path from 'node:path';
import { cached, cacheKey, openCache } from '../../../base/cache/cache.ts';
import { extractDeb } from '../../../builder/packages/archives/deb.ts';
import { packageFile } from '../../../builder/packages/fetch.ts';
import { hostArchitecture } from '../../../builder/tools/tools.ts';
import { providePackages } from '../../../local/up/node-programs.ts';

/** Returns a function that gives the command line for a program, such as `usr/bin/pebble`. */
export async function debianPrograms(...packages: readonly string[]): Promise<(file: string) => string[]> {
  const root = await debianFiles(...packages);
  const libraries = path.join(root, 'usr/lib', hostArchitecture.multiarch);
  const loader = path.join(libraries, path.basename(hostArchitecture.loader));
  return (file) => [loader, '--library-path', libraries, path.join(root, file)];
}

/** Returns a directory in the cache with the files of these packages and of their dependencies. */
export function debianFiles(...packages: readonly string[]): Promise<string> {
  const cache = openCache();
  return cached(cache, 'test-programs', cacheKey(packages), async (output) => {
    await mkdir(output, { recursive: true });
    for (const item of await providePackages(cache, [...packages, 'libc6']))
      await extractDeb(packageFile(cache, item), output);
  });
}
