/**
 * Identifies what an image is made from. The result is the same in each checkout, so colleagues and CI jobs
 * find the image that one of them has published.
 */
import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { messageOf } from '../../../../runtime/base/message-of.ts';
import { BuildError } from '../../../base/build-error.ts';
import { cacheKey } from '../../../base/cache/cache.ts';
import { inputsOf } from '../../../builder/application/pin-recipe-images.ts';
import { ignoredIn, surveyContext } from '../../../builder/containers/engine/private-context.ts';
import { findDockerfile } from '../../../builder/containers/engine/run-engine.ts';
import { filterOf } from '../../../builder/containers/node/ignore-patterns.ts';
import { readFolder, treeDigest } from '../../../builder/containers/read-folder.ts';
import type { BuildSource, RecipeImage } from '../../../builder/recipe/images-schema.ts';
import type { Project } from '../../../builder/secrets/project.ts';

/** The names do not count, so equal services share one image. @param image has the digests of its files */
export async function hashInputs(image: RecipeImage, architectures: readonly string[], project: Project) {
  const build = image.build && (await inputsOfBuild(image.build, project));
  return cacheKey([architectures, inputsOf({ ...image, name: '', reference: '' }), build]);
}

/** As in the engines, the values of secrets do not count. */
async function inputsOfBuild(build: BuildSource, project: Project): Promise<unknown> {
  const { context, args, target, contexts = {}, secrets = {} } = build;
  const others = [];
  for (const [name, other] of Object.entries(contexts)) {
    if (typeof other !== 'string') others.push([name, await inputsOfBuild(other.build, project)]);
    else others.push([name, path.isAbsolute(other) ? await digestOf(other, []) : other]);
  }
  const steps = build.dockerfileInline ?? (await readFile(findDockerfile(build)!, 'utf8'));
  const files = await digestOf(context, [...ignoredIn(build), ...surveyContext(build, project).hidden]);
  const shipped = project.named.map((file) => path.relative(context, file));
  return [steps, files, args, target, others, Object.keys(secrets), shipped];
}

async function digestOf(folder: string, ignored: readonly string[]): Promise<string> {
  try {
    return await treeDigest(await readFolder(folder, filterOf(ignored)));
  } catch (error) {
    throw new BuildError(
      'recipe',
      `${folder} cannot be read (${messageOf(error)}): list that in ".dockerignore".`,
    );
  }
}
