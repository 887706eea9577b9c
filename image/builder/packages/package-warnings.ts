/** Warns about the recipe's Debian packages that differ from an installation by apt. */
import type { Cache } from '../../base/cache/cache.ts';
import type { Recipe } from '../recipe/schema.ts';
import { readControlFiles } from './archives/deb.ts';
import { packageFile } from './fetch.ts';
import type { InputLock } from './lock.ts';
import type { Package } from './package.ts';
import { findScriptEffects, type ScriptContext } from './script-effects.ts';

export async function warnAboutPackages(
  cache: Cache,
  recipe: Recipe,
  lock: InputLock,
): Promise<readonly string[]> {
  const warnings = recipe.packages
    .filter((name) => isAmong(lock.base, name) && !isAmong(lock.extra, name))
    .map(
      (name) =>
        `packages: ${name} belongs to the base system, which has only the files that Trivet needs: use its other programs from a container image`,
    );
  for (const name of recipe.packages.filter((one) => one.endsWith('-dkms')))
    warnings.push(`packages: ${name} has only the sources of a driver: move it to kernel.drivers`);
  const context = { files: recipe.files.map(({ path }) => path), createsAccounts: true };
  return [
    ...warnings,
    ...(await warnAboutScripts(cache, 'packages', wantedOf(lock.extra, recipe.packages), context)),
    ...(await warnAboutImagePackages(cache, recipe.images, lock.images)),
  ];
}

/** Warns about the packages of container images. They must be in the cache. */
export async function warnAboutImagePackages(
  cache: Cache,
  images: Readonly<Recipe['images']>,
  locked: InputLock['images'],
): Promise<readonly string[]> {
  const warnings: string[] = [];
  for (const { name, debian = [], files = [], user } of images) {
    const packages = wantedOf(locked.find((image) => image.name === name)?.packages ?? [], debian);
    const accounts = user !== undefined ? ['/etc/passwd'] : [];
    const context = { files: [...files.map(({ path }) => path), ...accounts], createsAccounts: false };
    warnings.push(...(await warnAboutScripts(cache, `image ${name}`, packages, context)));
  }
  return warnings;
}

async function warnAboutScripts(
  cache: Cache,
  field: string,
  packages: readonly Package[],
  context: ScriptContext,
): Promise<readonly string[]> {
  const warnings: string[] = [];
  for (const item of packages) {
    const effects = findScriptEffects(await readScript(cache, item), context);
    if (effects.length > 0)
      warnings.push(
        `${field}: the installation script of ${item.name} does not run. It would ${effects.join(', ')}. If your program needs that, add the result under "files"`,
      );
  }
  return warnings;
}

function isAmong(packages: readonly Package[], name: string): boolean {
  return packages.some((item) => item.name === name);
}

/**
 * Returns the named packages and their parts, such as postgresql-common for postgresql-17. The scripts of
 * other dependencies, such as passwd and dpkg, mostly serve the installation itself.
 */
function wantedOf(packages: readonly Package[], names: readonly string[]): readonly Package[] {
  const stemOf = (name: string): string | undefined => name.split('-')[0];
  return packages.filter((item) => names.some((name) => stemOf(name) === stemOf(item.name)));
}

/** Returns the scripts that run before and after the package is unpacked. */
async function readScript(cache: Cache, item: Package): Promise<string> {
  const files = await readControlFiles(packageFile(cache, item));
  return ['postinst', 'preinst'].map((name) => files.get(name) ?? '').join('');
}
