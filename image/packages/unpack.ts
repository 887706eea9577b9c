/** Unpacks packages into one tree. Their maintainer scripts never run. */
import { chmod, mkdir, rm, symlink } from 'node:fs/promises';
import path from 'node:path';
import { type Cache, cached, cacheKey } from '../cache/cache.ts';
import { run } from '../process/run.ts';
import { packageFile } from './fetch.ts';
import type { Package } from './package.ts';

/** The package base-files has links in the top directory to these directories of `/usr`. */
const linked = ['bin', 'sbin', 'lib'];

/** Extracts with tar, because `dpkg-deb --extract` would replace a link to a directory by a directory. */
const extract =
  'dpkg-deb --fsys-tarfile "$1" | tar --extract --preserve-permissions --keep-directory-symlink --warning=no-timestamp --directory="$2"';

/**
 * Returns the path of a tree in the cache with exactly these packages. Many builds read the tree, so do not
 * change it.
 */
export function unpackPackages(cache: Cache, packages: readonly Package[]): Promise<string> {
  const key = cacheKey(['links', ...packages.map((item) => item.sha256)]);
  return cached(cache, 'trees', key, async (directory) => {
    // The links in the package base-files need these directories, even if no package has files in them.
    for (const name of [...linked, 'lib64'])
      await mkdir(path.join(directory, 'usr', name), { recursive: true });
    // Some packages have files in /lib instead of /usr/lib. The link puts them into /usr/lib.
    for (const name of linked) await symlink(`usr/${name}`, path.join(directory, name));
    for (const item of packages) await run('sh', ['-c', extract, 'sh', packageFile(cache, item), directory]);
    if (!packages.some(({ name }) => name === 'base-files'))
      for (const name of linked) await rm(path.join(directory, name));
    // The package base-files sets the mode of the top directory. This mode depends on the umask of the
    // packager, and can be too strict.
    await chmod(directory, 0o755);
  });
}
