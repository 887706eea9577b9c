/** Pulls the images of a recipe. */
import type { Architecture } from '../architecture.ts';
import type { RecipeImage } from '../recipe/images-schema.ts';
import type { LocatedRecipe } from '../recipe/parse.ts';
import { type ApplicationContext, atPlace } from './context.ts';
import { pullImage } from './pull-image.ts';

/** Returns all images, the pulled ones with their digests. Without an architecture, nothing is pulled. */
export async function provideImages(
  { recipe, placeOf }: LocatedRecipe,
  architecture: Architecture | null,
  context: ApplicationContext,
): Promise<RecipeImage[]> {
  const images: RecipeImage[] = [];
  const add = async (image: RecipeImage, place: string): Promise<void> => {
    const { pull } = image;
    const digests =
      pull === undefined || architecture === null
        ? []
        : await atPlace(`${place}: ${pull}`, context, (own) =>
            pullImage({ ...image, pull }, architecture, own),
          );
    images.push(digests.length === 0 ? image : { ...image, digest: digests[0] });
  };
  for (const [index, image] of recipe.images.entries()) await add(image, placeOf('images', index));
  return images;
}
