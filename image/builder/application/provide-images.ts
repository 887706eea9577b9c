/** Provides the images of a recipe and, on request, those that its objects name. */
import path from 'node:path';
import type { ParsedManifest } from '../../../runtime/components/manifests/read/parse/parse-manifests.ts';
import { listAt, stringAt, stringsAt } from '../../../runtime/kubernetes/api/objects/read-path.ts';
import {
  completeName,
  isReference,
  nameWithDigest,
  parseReference,
} from '../../../runtime/kubernetes/node/registries/reference.ts';
import { type Architecture, architectureOf } from '../../base/architecture.ts';
import { BuildError } from '../../base/build-error.ts';
import { resolverSettings } from '../containers/node/check-start.ts';
import { openLayout } from '../containers/oci-layout.ts';
import { openPulledImage } from '../containers/pulled-image.ts';
import type { ApplicationLock } from '../packages/lock.ts';
import { contentNamesOf, type ImageUse, imageSchema, type RecipeImage } from '../recipe/images-schema.ts';
import type { LocatedRecipe } from '../recipe/parse.ts';
import type { OwnerSecrets } from '../secrets/owner-secrets.ts';
import { Project } from '../secrets/project.ts';
import { requireNoSecretsInImage } from '../secrets/search-layers.ts';
import { type ApplicationContext, atPlace } from './context.ts';
import { containersIn, findUnnamedImages, type NamedImage, namedImages } from './named-images.ts';
import { provideOwnImage, type Targets } from './provide-own-image.ts';
import { pullImage } from './pull-image.ts';

const localHost = 'trivet.local';

/**
 * Returns all images, the pulled ones with their digests. Without an architecture, nothing is pulled or
 * built.
 */
export async function provideImages(
  { recipe, placeOf }: LocatedRecipe,
  manifests: readonly ParsedManifest[],
  { architecture, secrets }: { readonly architecture: Architecture | null; readonly secrets: OwnerSecrets },
  context: ApplicationContext,
): Promise<RecipeImage[]> {
  const images: RecipeImage[] = [];
  const covered = new Set<string>();
  const project = new Project(context.directory, recipe.ship);
  const targets = { made: architecture, ofRecipe: recipe.architecture.map(architectureOf), secrets, project };
  const accept = async (image: RecipeImage, place: string): Promise<void> => {
    await atPlace(place, context, (own) => searchLayers(image, targets, own));
    const twin =
      image.build && images.find(({ build, digest }) => build && digest && digest === image.digest);
    if (twin)
      context.warn(
        `${place}: the image ${image.name} has the same content as ${twin.name}, so it is stored twice. Use one image for both: in a Compose file, give both services the same "image"`,
      );
    images.push(image.node ? { ...image, uses: usesOf(image, manifests) } : image);
  };
  const add = async (image: RecipeImage, place: string): Promise<void> => {
    const { pull } = image;
    if (pull === undefined) {
      for (const name of [image.reference, ...contentNamesOf(image)]) covered.add(name);
      return accept(await atPlace(place, context, (own) => provideOwnImage(image, targets, own)), place);
    }
    const digests =
      architecture === null
        ? []
        : await atPlace(`${place}: ${pull}`, context, (own) =>
            pullImage({ ...image, pull }, architecture, own, targets.ofRecipe),
          );
    covered.add(image.reference);
    for (const digest of [...digests, image.digest, parseReference(pull).digest])
      if (digest) covered.add(nameWithDigest(image.reference, digest));
    await accept(digests.length === 0 ? image : { ...image, digest: digests[0] }, place);
  };
  for (const [index, image] of recipe.images.entries()) await add(image, placeOf('images', index));
  const platforms = architecture === null ? targets.ofRecipe : [architecture];
  const named = namedImages(
    manifests,
    platforms.map(({ debian }) => debian),
  );
  const isMissing = ({ name }: NamedImage): boolean => !covered.has(nameOnNode(name)) && !isBuiltIn(name);
  const left = new Set<string>();
  for (const image of named) {
    const { name, place, need } = image;
    if (need === 'possible' || !isMissing(image)) continue;
    const fault = findNameFault(name);
    const report = need === 'required' ? context.fault : context.warn;
    if (fault !== null) report(`${place()}: ${fault}`);
    else if (!recipe.pullImages) left.add(nameOnNode(name));
    else
      await add(imageSchema.parse({ pull: nameOnNode(name) }), place()).catch((error: unknown) => {
        if (need === 'required' || !(error instanceof BuildError)) throw error;
        context.warn(`${error.message}\n  This image is not included, so each site must pull it.`);
      });
  }
  const list = (heading: string, lines: readonly string[]): void => {
    if (lines.length > 0) context.warn([heading, ...lines.toSorted()].join('\n  '));
  };
  list('each site must pull these images. To include them, set "pullImages: true":', [...left]);
  const possible = named.filter((one) => one.need === 'possible' && isMissing(one));
  list(
    'arguments, variables or settings seem to name these images. If pods use them, add them to "images":',
    [...Map.groupBy(possible, ({ name }) => nameOnNode(name))]
      .filter(([name]) => !left.has(name))
      .map(([name, [first]]) => `${name} (${first?.place()})`),
  );
  for (const sentence of findUnnamedImages(manifests)) context.warn(sentence);
  return images;
}

/** Searches an archive, a pulled image or a base for the owner's secrets. */
async function searchLayers(
  { archive, pull, from, digest }: RecipeImage,
  { made, ofRecipe, secrets }: Targets,
  { cache, directory }: ApplicationContext,
): Promise<void> {
  const pulled = pull ?? from;
  await using stack = new AsyncDisposableStack();
  if (archive !== undefined) {
    const layout = await openLayout(path.resolve(directory, archive), stack);
    for (const architecture of made === null ? ofRecipe : [made])
      await requireNoSecretsInImage(layout, { secrets, architecture, cache });
  } else if (pulled !== undefined && made !== null) {
    const { layout } = await openPulledImage(pulled, digest!, { cache, architecture: made });
    await requireNoSecretsInImage(layout, { secrets, architecture: made, cache });
  }
}

/** Returns the entries of the lock file for the result of `provideImages`. */
export function pinsOf(images: readonly RecipeImage[]): ApplicationLock {
  const pulled = images.flatMap(({ pull, from, digest }) => {
    const name = pull ?? from;
    return name && digest ? [{ name, digest }] : [];
  });
  const nodePackages = images.flatMap(({ name, installed }) => (installed ? [{ name, ...installed }] : []));
  return { ...(pulled.length > 0 && { pulled }), ...(nodePackages.length > 0 && { nodePackages }) };
}

function isBuiltIn(name: string): boolean {
  const { host, repository } = parseReference(name);
  return host === localHost && /^(pause$|addons\/)/.test(repository);
}

/** Returns why no registry can have this image. */
function findNameFault(name: string): string | null {
  if (!isReference(name))
    return 'this is not the name of an image: write it like registry.example.com/shop:2.1';
  return parseReference(name).host === localHost
    ? `the recipe has no image ${name}: correct the name, or add it to "images"`
    : null;
}

/** On a node, a digest counts instead of the tag. */
function nameOnNode(name: string): string {
  const { digest } = parseReference(name);
  return digest === null ? completeName(name) : nameWithDigest(name, digest);
}

/** Finds how the containers of the objects start an image. */
export function usesOf(image: RecipeImage, manifests: readonly ParsedManifest[]): readonly ImageUse[] {
  const names = [image.reference, ...contentNamesOf(image)];
  const objects = manifests.map(({ object }) => object);
  // A variable can come from any Secret or ConfigMap.
  const variables = JSON.stringify(objects).match(/NODE_(PATH|OPTIONS).{0,300}/g) ?? [];
  const mayChangeResolver = variables.some((text) => resolverSettings.test(text));
  return objects.flatMap(containersIn).flatMap((container) => {
    const name = stringAt(container, 'image');
    if (!isReference(name) || !names.includes(completeName(name))) return [];
    return {
      command: stringsAt(container, 'command'),
      args: stringsAt(container, 'args'),
      workingDirectory: stringAt(container, 'workingDir'),
      mounts: listAt(container, 'volumeMounts').map((mount) => stringAt(mount, 'mountPath')),
      mayChangeResolver,
    };
  });
}
