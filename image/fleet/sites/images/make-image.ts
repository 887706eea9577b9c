/** Pulls, builds or composes an image with the builder's code. Its blobs end up in the builder's cache. */
import { readFile, stat } from 'node:fs/promises';
import path from 'node:path';
import { contentOfFile, piecesOf } from '../../../../runtime/base/image-archive/content.ts';
import { blobOf, mediaTypes } from '../../../../runtime/components/images/manifest.ts';
import type { Architecture } from '../../../base/architecture.ts';
import type { Cache } from '../../../base/cache/cache.ts';
import { sweepCache } from '../../../base/cache/sweep.ts';
import { temporaryDirectory } from '../../../base/cache/temporary.ts';
import { applyArchive } from '../../../base/file-tree/apply-archive.ts';
import { newDirectory } from '../../../base/file-tree/file-tree.ts';
import { writeArchive } from '../../../base/file-tree/write-archive.ts';
import type { ApplicationContext } from '../../../builder/application/context.ts';
import {
  provideBuilt,
  provideOwnImage,
  type Targets,
} from '../../../builder/application/provide-own-image.ts';
import { pullImage } from '../../../builder/application/pull-image.ts';
import { makeRecipeImage } from '../../../builder/containers/make-images.ts';
import { imageFiles } from '../../../builder/containers/write-image.ts';
import { providePackages } from '../../../builder/packages/provide-packages.ts';
import {
  type BuildSource,
  debianPackagesOf,
  type RecipeImage,
} from '../../../builder/recipe/images-schema.ts';
import { storeBlob } from '../../../builder/registry/blob-store.ts';
import { splitLayers } from './split-layers.ts';

const ociType = (name: string): string => `application/vnd.oci.image.${name}`;

/** Returns the digest of the image for all architectures. A pulled image keeps that of its registry. */
export async function makeForFleet(
  image: RecipeImage,
  targets: Omit<Targets, 'made'>,
  context: ApplicationContext,
): Promise<string> {
  const { cache, warn, onStep, directory: recipeDirectory } = context;
  await sweepCache(cache);
  if (image.pull !== undefined) {
    let { digest } = image;
    for (const one of targets.ofRecipe)
      [digest] = await pullImage({ pull: image.pull, digest }, one, context);
    return digest!;
  }
  const manifests = [];
  for (const architecture of targets.ofRecipe) {
    const own = { ...targets, made: architecture, ofRecipe: [architecture] };
    if (image.build) await buildBases(image, image.build, own, context);
    const provided = await provideOwnImage(image, own, context);
    const names = debianPackagesOf(image);
    const packages = names ? await providePackages(cache, architecture, names) : [];
    const options = { cache, warn, onStep, architecture, recipeDirectory, sourceDateEpoch: 0 };
    const { directory } = await makeRecipeImage(provided, packages, options);
    manifests.push(await storeInLayers(directory, architecture, cache));
  }
  return (
    await storeDocument(cache, mediaTypes.index, { schemaVersion: 2, mediaType: mediaTypes.index, manifests })
  ).digest;
}

/** The engine needs these images itself, even if the bucket has them. */
async function buildBases(
  image: RecipeImage,
  build: BuildSource,
  targets: Targets,
  context: ApplicationContext,
) {
  for (const base of Object.values(build.contexts ?? {})) {
    if (typeof base === 'string') continue;
    await buildBases(image, base.build, targets, context);
    await provideBuilt({ ...image, name: base.name }, base.build, targets, context);
  }
}

/** Returns the entry for an index. @param directory has the files of `writeImage` */
async function storeInLayers(directory: string, architecture: Architecture, cache: Cache) {
  const root = newDirectory();
  applyArchive(root, path.join(directory, imageFiles.layer), { keepsDirectoryLinks: false });
  await using work = await temporaryDirectory(cache, 'building');
  const layers = [];
  for (const tree of splitLayers(root)) {
    const file: string = path.join(work.directory, `${layers.length}.tar`);
    const blob = { digest: `sha256:${await writeArchive(tree, file, 0)}`, size: (await stat(file)).size };
    await storeBlob(cache, blob, piecesOf(contentOfFile(file)));
    layers.push({ mediaType: ociType('layer.v1.tar'), ...blob });
  }
  const config = await storeDocument(cache, ociType('config.v1+json'), {
    ...JSON.parse(await readFile(path.join(directory, imageFiles.config), 'utf8')),
    rootfs: { type: 'layers', diff_ids: layers.map(({ digest }) => digest) },
  });
  const manifest = { schemaVersion: 2, mediaType: mediaTypes.manifest, config, layers };
  const platform = { os: 'linux', architecture: architecture.debian };
  return { ...(await storeDocument(cache, mediaTypes.manifest, manifest)), platform };
}

async function storeDocument(cache: Cache, mediaType: string, document: object) {
  const bytes = Buffer.from(JSON.stringify(document));
  await storeBlob(cache, blobOf(bytes), [bytes]);
  return { mediaType, ...blobOf(bytes) };
}
