/** Finds and reads the version of an application that the sites run now. */
import { readdir } from 'node:fs/promises';
import path from 'node:path';
import { compareVersions } from '../../../../runtime/base/version-order.ts';
import { BuildError } from '../../../base/build-error.ts';
import { type LocatedRecipe, readRecipe } from '../../recipe/parse.ts';
import { readManifests } from '../../recipe/read-manifests.ts';
import { type ApplicationOptions, resolveApplication } from '../resolve-application.ts';
import type { PreviousVersion } from './compare-versions.ts';

type ReadOptions = Pick<ApplicationOptions, 'cache' | 'offline' | 'environment'>;

const ending = '.recipe.yaml';
/** Nobody can correct the faults of a version that is released. */
const silent = { warn: () => {}, fault: () => {} };

/** @param name a recipe, the `.recipe.yaml` of a build, or the image beside that file */
export async function readPrevious(name: string, options: ReadOptions): Promise<PreviousVersion> {
  const file = name.replace(/\.(raw|raw\.zst|update)$/, ending);
  try {
    const located = await readRecipe(file);
    const { recipe } = file.endsWith(ending) ? located : await render(located, file, options);
    const manifests = await readManifests(recipe.manifests, { ...silent, directory: path.dirname(file) });
    const images = file.endsWith(ending) ? recipe.images : [];
    return { file, images, objects: manifests.map(({ object }) => ({ ...object })), isNamed: true };
  } catch (error) {
    if (!(error instanceof BuildError)) throw error;
    throw new BuildError(
      error.code,
      `--previous: ${error.message}\nName the file that ends in ${ending} beside the earlier image.`,
    );
  }
}

/** The archives and files of the earlier recipe may be gone, and its objects do not depend on them. */
function render(located: LocatedRecipe, file: string, options: ReadOptions) {
  const recipe = { ...located.recipe, images: [], files: [], strict: false, ship: ['/'] };
  return resolveApplication({ ...located, recipe }, file, {
    ...options,
    ...silent,
    isReleased: true,
    lock: null,
    architecture: null,
  });
}

/** Returns the highest earlier version that was built into this directory. */
export async function findPrevious(
  directory: string,
  image: { readonly name: string; readonly version: string },
  options: ReadOptions & Pick<ApplicationOptions, 'warn'>,
): Promise<PreviousVersion | undefined> {
  const prefix = `trivet-${image.name}-`;
  const version = (await readdir(directory).catch(() => []))
    .filter((name) => name.startsWith(prefix) && name.endsWith(ending))
    .map((name) => name.slice(prefix.length, -ending.length))
    .filter((one) => /^v?\d/.test(one) && compareVersions(one, image.version) < 0)
    .sort(compareVersions)
    .at(-1);
  if (version === undefined) return undefined;
  const file = path.join(directory, prefix + version + ending);
  try {
    return { ...(await readPrevious(file, options)), isNamed: false };
  } catch (error) {
    if (!(error instanceof BuildError)) throw error;
    options.warn(
      `${file} cannot be read, so this version is not compared with it: delete it, or use --previous`,
    );
    return undefined;
  }
}
