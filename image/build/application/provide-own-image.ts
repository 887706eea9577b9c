/** Fetches, installs or builds what an image with the user's own code needs, and checks that code. */
import path from 'node:path';
import type { Architecture } from '../../base/architecture.ts';
import { buildArchive } from '../containers/engine/build-archive.ts';
import { findDockerfile, findMissingEngine } from '../containers/engine/run-engine.ts';
import { inspectImage } from '../containers/inspect-image.ts';
import { installPackages } from '../containers/node/install-packages.ts';
import { readProject } from '../containers/node/read-project.ts';
import type { BuildSource, RecipeImage } from '../recipe/images-schema.ts';
import { type ApplicationContext, atPlace } from './context.ts';
import { pullImage } from './pull-image.ts';

export interface Targets {
  /** The architecture for which images are made now. Null: download and build nothing. */
  readonly made: Architecture | null;
  /** The architectures of the devices. `trivet up` makes images for the computer instead. */
  readonly ofRecipe: readonly Architecture[];
}

/** Returns the image with everything that `makeImages` needs. */
export async function provideOwnImage(
  given: RecipeImage,
  targets: Targets,
  context: ApplicationContext,
): Promise<RecipeImage> {
  if (given.archive !== undefined) return given;
  if (given.build !== undefined) return provideBuilt(given, given.build, targets.made, context);
  const image = await withBase(given, targets, context);
  const { cache, offline } = context;
  const { made: architecture } = targets;
  if (!image.node) return image;
  const project = await readProject(path.resolve(context.directory, image.node.source));
  if (architecture === null || project.lockFile === null) return image;
  const libc = image.from
    ? await (await inspectImage({ name: image.from, digest: image.digest!, architecture, cache })).readLibc()
    : 'glibc';
  return {
    ...image,
    installed: await installPackages(
      project,
      { architecture, libc },
      { cache, offline, locked: context.lock?.nodePackages ?? [] },
    ),
  };
}

async function provideBuilt(
  image: RecipeImage,
  source: BuildSource,
  architecture: Architecture | null,
  { directory, environment, cache, warn }: ApplicationContext,
): Promise<RecipeImage> {
  const build = { ...source, context: path.resolve(directory, source.context) };
  if (architecture !== null) {
    const built = await buildArchive({ name: image.name, build, architecture, environment }, cache);
    return { ...image, ...built, build: { context: source.context } };
  }
  findDockerfile(build);
  // Another computer may do the build.
  const missing = findMissingEngine(environment);
  if (missing !== null) warn(missing);
  return image;
}

async function withBase(
  image: RecipeImage,
  { made, ofRecipe }: Targets,
  context: ApplicationContext,
): Promise<RecipeImage> {
  const { from: pull, digest: required } = image;
  if (pull === undefined || made === null) return image;
  const [digest] = await atPlace(pull, context, (own) =>
    pullImage({ pull, digest: required }, made, own, ofRecipe),
  );
  return { ...image, digest };
}
