/**
 * Provides the sources of the executable with exactly the npm packages of the lock file. In a checkout, these
 * packages are installed already. But when npm installs Trivet from git, the dependencies of our dependencies
 * get their newest versions, and an image would depend on the day of the installation.
 */
import { symlink } from 'node:fs/promises';
import path from 'node:path';
import { type Cache, cached, cacheKey } from '../../base/cache/cache.ts';
import { type Temporary, temporaryDirectory } from '../../base/cache/temporary.ts';
import {
  type Downloads,
  extractNpmPackage,
  fetchNpmPackages,
  type NpmPackage,
} from '../packages/fetch-npm-package.ts';
import { readLockedPackages } from './locked-package.ts';

/** The files and folders of a checkout that influence the executable, apart from npm packages. */
const sources = ['image', 'runtime', 'LICENSE', 'package.json', 'tsconfig.json'];

/**
 * Returns `checkout`. If Trivet was installed as an npm package, returns instead a temporary directory that
 * looks like a checkout. That directory has links to Trivet's sources, and to the other npm packages in the
 * cache.
 * @throws BuildError `command-failed` if npm cannot fetch the packages.
 */
export async function lockedCheckout(checkout: string, cache: Cache, offline = false): Promise<Temporary> {
  if (!checkout.split(path.sep).includes('node_modules')) {
    return { directory: checkout, [Symbol.asyncDispose]: async () => {} };
  }
  const packages = await installLocked(checkout, { cache, offline });
  const links = await temporaryDirectory(cache, 'bundling');
  const targets = [packages, ...sources.map((name) => path.join(checkout, name))];
  for (const target of targets) await symlink(target, path.join(links.directory, path.basename(target)));
  return links;
}

/** Returns a directory `node_modules` with the packages of the lock file. */
async function installLocked(checkout: string, downloads: Downloads): Promise<string> {
  const packages = await listLockedPackages(checkout);
  const installed = await cached(downloads.cache, 'npm-packages', cacheKey(packages), async (directory) => {
    await fetchNpmPackages(packages, downloads);
    for (const item of packages) await extractNpmPackage(item, downloads, path.join(directory, item.folder));
  });
  return path.join(installed, 'node_modules');
}

/** The production dependencies. Node is left out, because `provideNode` provides it. */
export async function listLockedPackages(
  checkout: string,
): Promise<readonly (NpmPackage & { readonly folder: string })[]> {
  return Object.entries(await readLockedPackages(checkout))
    .filter(([, { dev }]) => !dev)
    .map(([folder, { version, integrity }]) => ({
      folder,
      name: folder.replace(/^.*node_modules\//, ''),
      version,
      integrity,
    }))
    .filter(({ name }) => !name.startsWith('node-linux-'));
}
