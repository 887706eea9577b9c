/** Pins a recipe's images: pulled ones by their digests, the others by tags from their inputs. */
import { hash } from 'node:crypto';
import { isDeepStrictEqual } from 'node:util';
import type { ParsedManifest } from '../../../runtime/components/manifests/read/parse/parse-manifests.ts';
import { canonical } from '../../../runtime/kubernetes/controllers/workloads/pod-template.ts';
import { parseReference } from '../../../runtime/kubernetes/node/registries/reference.ts';
import { BuildError } from '../../base/build-error.ts';
import { debianPackagesOf, type RecipeImage } from '../recipe/images-schema.ts';
import type { Recipe } from '../recipe/schema.ts';
import { type Pinned, pinImages } from './pin-images.ts';
import type { PreviousVersion } from './previous/compare-versions.ts';

export interface PinOptions {
  /** Identifies the Debian packages of an image. Only `trivet build` has it, because it ships to machines. */
  readonly packagesOf?: (image: RecipeImage, recipe: Recipe) => Promise<readonly string[]>;
  readonly previous?: PreviousVersion | undefined;
  readonly warn: (text: string) => void;
}

/** These fields depend on the builder's computer or on the architecture, or do not change the image. */
const localFields = ['source', 'archive', 'build', 'installed', 'isStrict', 'uses', 'exclude', 'contentTag'];

/** @throws BuildError if an image has changed under a name that cannot be pinned */
export async function pinRecipeImages(
  recipe: Recipe,
  images: readonly RecipeImage[],
  manifests: readonly ParsedManifest[],
  options: PinOptions,
): Promise<{ readonly images: RecipeImage[]; readonly manifests: readonly ParsedManifest[] }> {
  const pins = new Map<string, { tag: string } | { digest: string }>();
  for (const image of manifests.length > 0 ? images : [])
    pins.set(
      image.reference,
      image.pull === undefined
        ? { tag: image.contentTag ?? (await tagOf(image, recipe, options)) }
        : { digest: image.digest! },
    );
  const pinned = pinImages(manifests, pins);
  if (options.previous) requireNewTags(images, pinned, options.previous, options.warn);
  return {
    manifests: pinned.manifests,
    images: images.map((image) => {
      const pin = pins.get(image.reference);
      return pin && 'tag' in pin && pinned.used.has(image.reference)
        ? { ...image, contentTag: pin.tag }
        : image;
    }),
  };
}

/** The tag begins with the old one, because operators read a program's version from it. */
async function tagOf(image: RecipeImage, recipe: Recipe, { packagesOf }: PinOptions): Promise<string> {
  const hasPackages = debianPackagesOf(image) !== undefined;
  // The machines of one cluster can have different architectures, but must agree on the tag.
  const isMixed = packagesOf !== undefined && recipe.architecture.length > 1;
  const inputs =
    isMixed && image.build !== undefined
      ? [recipe.version]
      : [inputsOf(image), hasPackages && (isMixed ? recipe.version : await packagesOf?.(image, recipe))];
  const old = parseReference(image.reference).tag?.slice(0, 100);
  return `${old}-${hash('sha256', JSON.stringify(inputs)).slice(0, 12)}`;
}

export function inputsOf(image: RecipeImage): string {
  return JSON.stringify(canonical(image), (key, value) => (localFields.includes(key) ? undefined : value));
}

function requireNewTags(
  images: readonly RecipeImage[],
  { used, unpinned }: Pinned,
  previous: PreviousVersion,
  warn: PinOptions['warn'],
): void {
  for (const image of images) {
    const { reference } = image;
    const before = previous.images?.find((one) => one.reference === reference);
    if (before === undefined || inputsOf(before) === inputsOf(image)) continue;
    const changed = `the image ${reference} has other content than in ${previous.file}`;
    const advice =
      'Machines would run different programs under one name, without a trial: give the image a new tag.';
    // An unchanged Job does not run again.
    const kept = unpinned.find(
      ({ name, manifest: { object } }) =>
        name === reference &&
        !(object.kind === 'Job' && previous.objects.some((one) => isDeepStrictEqual(one, object))),
    );
    if (kept !== undefined)
      throw new BuildError(
        'recipe',
        `${kept.manifest.placeOf()}: ${changed}, and its name cannot be pinned here. ${advice}`,
      );
    if (used.has(reference) || unpinned.some(({ name }) => name === reference)) continue;
    const message = `${changed}, and no manifest of the recipe names it. ${advice}`;
    if (previous.isNamed) throw new BuildError('recipe', message);
    warn(message);
  }
}
