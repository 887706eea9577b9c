/** Pulls the images of a recipe and, on request, those that its objects name. */
import type { ParsedManifest } from '../../runtime/components/manifests/parse/parse-manifests.ts';
import {
  completeName,
  isReference,
  nameWithDigest,
  parseReference,
} from '../../runtime/kubernetes/node/registries/reference.ts';
import type { Architecture } from '../architecture.ts';
import { imageSchema, type RecipeImage } from '../recipe/images-schema.ts';
import type { LocatedRecipe } from '../recipe/parse.ts';
import { type ApplicationContext, atPlace } from './context.ts';
import { mentionedImages, namedImages } from './named-images.ts';
import { pullImage } from './pull-image.ts';

/** Returns all images, the pulled ones with their digests. Without an architecture, nothing is pulled. */
export async function provideImages(
  { recipe, placeOf }: LocatedRecipe,
  manifests: readonly ParsedManifest[],
  architecture: Architecture | null,
  context: ApplicationContext,
): Promise<RecipeImage[]> {
  const images: RecipeImage[] = [];
  const covered = new Set<string>();
  const add = async (image: RecipeImage, place: string): Promise<void> => {
    const { pull } = image;
    const digests =
      pull === undefined || architecture === null
        ? []
        : await atPlace(`${place}: ${pull}`, context, (own) =>
            pullImage({ ...image, pull }, architecture, own),
          );
    covered.add(image.reference);
    for (const digest of pull === undefined ? [] : [...digests, image.digest, parseReference(pull).digest])
      if (digest) covered.add(nameWithDigest(image.reference, digest));
    images.push(digests.length === 0 ? image : { ...image, digest: digests[0] });
  };
  for (const [index, image] of recipe.images.entries()) await add(image, placeOf('images', index));
  const left = new Set<string>();
  for (const { name, place } of namedImages(manifests)) {
    const { host, repository } = parseReference(name);
    const pull = nameOnNode(name);
    const isLocal = host === 'trivet.local';
    if (covered.has(pull) || (isLocal && /^(pause$|addons\/)/.test(repository))) continue;
    if (!isReference(name))
      context.warn(
        `${place()}: this is not the name of an image: write it like registry.example.com/shop:2.1`,
      );
    else if (isLocal)
      context.warn(`${place()}: the recipe has no image ${name}: correct the name, or add it to "images"`);
    else if (recipe.pullImages) await add(imageSchema.parse({ pull }), place());
    else left.add(pull);
  }
  if (left.size > 0)
    context.warn(
      [
        'each site must pull these images. To include them, set "pullImages: true":',
        ...[...left].sort(),
      ].join('\n  '),
    );
  const mentioned = new Set(mentionedImages(manifests).filter(isReference).map(nameOnNode));
  const possible = [...mentioned].filter((name) => !covered.has(name) && !left.has(name)).sort();
  if (possible.length > 0)
    context.warn(
      [
        'arguments or variables seem to name these images. If pods use them, add them to "images":',
        ...possible,
      ].join('\n  '),
    );
  return images;
}

/** On a node, a digest counts instead of the tag. */
function nameOnNode(name: string): string {
  const { digest } = parseReference(name);
  return digest === null ? completeName(name) : nameWithDigest(name, digest);
}
