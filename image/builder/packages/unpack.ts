/** Unpacks packages into one tree. Their maintainer scripts never run. */
import { chmod, mkdir, rm, symlink } from 'node:fs/promises';
import path from 'node:path';
import { type Cache, cached, cacheKey } from '../../base/cache/cache.ts';
import { extractTar } from './archives/tar.ts';
import { readContents } from './contents.ts';
import type { Package } from './package.ts';

/** The package base-files has links in the top directory to these directories of `/usr`. */
const linked = ['bin', 'sbin', 'lib'];

/**
 * Returns the path of a tree in the cache with exactly these packages. Many builds read the tree, so do not
 * change it.
 * @param stage container images have their own, so that many of them do not push the system's trees out
 */
export function unpackPackages(
  cache: Cache,
  packages: readonly Package[],
  stage: 'trees' | 'image-trees' = 'trees',
): Promise<string> {
  const key = cacheKey(['own-tar', ...packages.map((item) => item.sha256)]);
  return cached(cache, stage, key, async (directory) => {
    // The links in the package base-files need these directories, even if no package has files in them.
    for (const name of [...linked, 'lib64'])
      await mkdir(path.join(directory, 'usr', name), { recursive: true });
    // Some packages have files in /lib instead of /usr/lib. The link puts them into /usr/lib.
    for (const name of linked) await symlink(`usr/${name}`, path.join(directory, name));
    for (const item of packages) await extractTar(await readContents(cache, item), directory);
    if (!packages.some(({ name }) => name === 'base-files'))
      for (const name of linked) await rm(path.join(directory, name));
    // The mode of the top directory must not depend on the user's umask.
    await chmod(directory, 0o755);
  });
}
