/**
 * Provides the sources of the executable with exactly the npm packages of the lock file. In a checkout, these
 * packages are installed already. But when npm installs Trivet from a file or from git, it ignores Trivet's
 * lock file. The dependencies of our dependencies then get their newest versions, and an image would depend
 * on the day of the installation.
 */
import { copyFile, readFile, symlink, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { BuildError } from '../build-error.ts';
import { type Cache, cached, cacheKey } from '../cache/cache.ts';
import { type Temporary, temporaryDirectory } from '../cache/temporary.ts';
import { runNpm } from '../process/npm.ts';
import { lockFile } from './locked-package.ts';

/** The files and folders of a checkout that influence the executable, apart from npm packages. */
const sources = ['image', 'runtime', 'LICENSE', 'package.json', 'tsconfig.json', lockFile];

/**
 * Returns `checkout`. If Trivet was installed as an npm package, returns instead a temporary directory that
 * looks like a checkout. That directory has links to Trivet's sources, and to the other npm packages in the
 * cache.
 * @throws BuildError `command-failed` if npm cannot fetch the packages.
 */
export async function lockedCheckout(checkout: string, cache: Cache): Promise<Temporary> {
  if (!checkout.split(path.sep).includes('node_modules')) {
    return { directory: checkout, [Symbol.asyncDispose]: async () => {} };
  }
  const packages = await installLocked(checkout, cache);
  const links = await temporaryDirectory(cache, 'bundling');
  const targets = [packages, ...sources.map((name) => path.join(checkout, name))];
  for (const target of targets) await symlink(target, path.join(links.directory, path.basename(target)));
  return links;
}

/** Returns a directory `node_modules` with the packages of the lock file. */
async function installLocked(checkout: string, cache: Cache): Promise<string> {
  const lock = path.join(checkout, lockFile);
  const key = cacheKey(await readFile(lock, 'utf8'));
  const installed = await cached(cache, 'npm-packages', key, async (directory) => {
    await copyFile(lock, path.join(directory, lockFile));
    await writeFile(path.join(directory, 'package.json'), await manifestOf(checkout));
    const words = ['install', '--no-save', '--ignore-scripts', '--omit=dev', '--omit=optional'];
    await runNpm(words, { cwd: directory }).catch((cause) => {
      throw new BuildError(
        'command-failed',
        `npm could not install the packages for the executable. Check whether npm reaches its registry: npm ping\n${(cause as Error).message}`,
        { cause },
      );
    });
  });
  return path.join(installed, 'node_modules');
}

/** The manifest without the packages of Node, because the build takes Node from Trivet's own dependencies. */
async function manifestOf(checkout: string): Promise<string> {
  const manifest = JSON.parse(await readFile(path.join(checkout, 'package.json'), 'utf8')) as {
    readonly dependencies: Readonly<Record<string, string>>;
  };
  const dependencies = Object.entries(manifest.dependencies).filter(
    ([name]) => !name.startsWith('node-linux-'),
  );
  return JSON.stringify({ ...manifest, dependencies: Object.fromEntries(dependencies) });
}
