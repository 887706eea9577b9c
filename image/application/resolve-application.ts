/** Resolves a recipe together with the parts of its application that come from elsewhere. */
import path from 'node:path';
import type { Architecture } from '../architecture.ts';
import type { ApplicationLock } from '../packages/lock.ts';
import type { RecipeImage } from '../recipe/images-schema.ts';
import type { LocatedRecipe, ParsedRecipe } from '../recipe/parse.ts';
import { resolveRecipe, withImages } from '../recipe/resolve.ts';
import { type ApplicationContext, atPlace } from './context.ts';
import { pullImage } from './pull-image.ts';

export interface ApplicationOptions
  extends Pick<ApplicationContext, 'cache' | 'offline' | 'lock' | 'warn' | 'environment'> {
  /** Null: pull no images. */
  readonly architecture: Architecture | null;
}

export interface ResolvedApplication extends ParsedRecipe {
  /** The entries for the lock file. A list without entries is left out. */
  readonly pins: ApplicationLock;
}

/** @throws BuildError that names the line of the recipe */
export async function resolveApplication(
  located: LocatedRecipe,
  file: string,
  options: ApplicationOptions,
): Promise<ResolvedApplication> {
  const resolved = await resolveRecipe(located, file);
  const { certificates, registries } = resolved.recipe;
  const context = { ...options, certificates, registries, directory: path.dirname(file) };
  const { architecture } = options;
  const images: RecipeImage[] = [];
  for (const [index, image] of resolved.recipe.images.entries()) {
    const { pull } = image;
    if (pull === undefined || architecture === null) images.push(image);
    else {
      const [digest] = await atPlace(`${located.placeOf('images', index)}: ${pull}`, context, (own) =>
        pullImage({ ...image, pull }, architecture, own),
      );
      images.push({ ...image, digest });
    }
  }
  const pulled = images.flatMap(({ pull, digest }) => (pull && digest ? [{ name: pull, digest }] : []));
  return { ...withImages(resolved, images), pins: { ...(pulled.length > 0 && { pulled }) } };
}
