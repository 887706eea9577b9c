/**
 * Makes the container images of an appliance image, and adds them to the root file system. Each image has the
 * directory `/usr/lib/trivet/images/NAME`, with its files in `rootfs` and its description beside it.
 */

import { mkdir, readFile, rm } from 'node:fs/promises';
import path from 'node:path';
import { nameWithDigest } from '../../../runtime/kubernetes/node/registries/reference.ts';
import { cached, cacheKey } from '../../base/cache/cache.ts';
import { newDirectory } from '../../base/file-tree/file-tree.ts';
import { run } from '../../base/process/run.ts';
import type { BuildContext } from '../context.ts';
import { sha256OfFile } from '../disk/write-disk.ts';
import { packageFile } from '../packages/fetch.ts';
import type { ImagePackages } from '../packages/lock.ts';
import { contentNamesOf, localReference, pauseName, type RecipeImage } from '../recipe/images-schema.ts';
import type { AddedArchive } from '../root/erofs.ts';
import { placeCopy, placeDirectory } from '../root/place.ts';
import { mergeLayers, readArchiveImage } from './archive-image.ts';
import { checkMadeImage } from './checks/check-made-image.ts';
import { reportFindings } from './checks/findings.ts';
import { composeImage } from './compose-image.ts';
import { makeDebianImage, placeFile } from './debian-image.ts';
import { openPulledImage } from './pulled-image.ts';
import { type ImageContent, imageFiles, writeImage } from './write-image.ts';

export interface ImageTarget extends Pick<BuildContext, 'architecture' | 'sourceDateEpoch' | 'cache'> {
  /** Called before an image is made that the cache lacks. */
  readonly onStep?: ((text: string) => void) | undefined;
}

export interface MakeImagesOptions extends ImageTarget, Pick<BuildContext, 'recipeDirectory'> {
  readonly images: readonly RecipeImage[];
  /** The packages of each image that is made from Debian packages. */
  readonly packages: readonly ImagePackages[];
  /** Returns the path of a package's file. Default: the one in the cache. */
  readonly packageFile?: (item: ImagePackages['packages'][number]) => string;
  /** The path of the program `pause`, for the built-in image. */
  readonly pause: string;
  /** Gets the faults of images that do not stop the build. */
  readonly warn?: (text: string) => void;
}

export interface MadeImage {
  readonly name: string;
  readonly reference: string;
  /** The directory with the files that `writeImage` has written. */
  readonly directory: string;
  /** The content of the image's description. */
  readonly description: string;
}

/** Part of the cache key. Increase it if a code change produces a different image from the same inputs. */
const format = 5;
export const imagesStage = 'images';

/** Returns the built-in image and those of the recipe. */
export async function makeImages(options: MakeImagesOptions): Promise<readonly MadeImage[]> {
  const { pause } = options;
  const program = await sha256OfFile(pause);
  const made = [
    await makeImage(options, pauseName, localReference(pauseName), program, () => makePauseImage(pause)),
  ];
  for (const image of options.images) {
    const packages = options.packages.find(({ name }) => name === image.name)?.packages ?? [];
    made.push(await makeRecipeImage(image, packages, options));
  }
  return made;
}

type ImageOptions = Omit<MakeImagesOptions, 'images' | 'packages' | 'pause'>;

export async function makeRecipeImage(
  image: RecipeImage,
  packages: ImagePackages['packages'],
  options: ImageOptions,
): Promise<MadeImage> {
  // Leave out the paths of archives and projects: their digests identify them, wherever they are.
  const pinned = { ...image, archive: null, build: undefined, uses: undefined, node: image.node?.digest };
  const inputs = [pinned, packages.map(({ sha256 }) => sha256)];
  const files = packages.map(options.packageFile ?? ((item) => packageFile(options.cache, item)));
  const read = async (workDirectory: string) => ({
    ...(await readContent(image, files, { ...options, workDirectory })),
    ...(image.contentTag !== undefined && { aliases: contentNamesOf(image) }),
  });
  const result = await makeImage(options, image.name, image.reference, inputs, read);
  const findings = await checkMadeImage(image, { ...options, directory: result.directory, packages });
  reportFindings(image, findings, options.warn ?? (() => {}));
  return result;
}

/** `resolveApplication` has set the digests, has run the engine for `build`, and has filled the cache. */
async function readContent(
  image: RecipeImage,
  packageFiles: readonly string[],
  options: ImageOptions & { readonly workDirectory: string },
): Promise<ImageContent> {
  if (image.archive !== undefined)
    return readArchiveImage({ ...options, file: path.resolve(options.recipeDirectory, image.archive) });
  const pulled = image.pull ?? image.from;
  if (pulled === undefined)
    return composeImage(await makeDebianImage({ ...options, packageFiles }), image, options);
  const { layout, digests } = await openPulledImage(pulled, image.digest!, options);
  const content = await mergeLayers(layout, options);
  if (image.from !== undefined) return composeImage(content, image, options);
  return { ...content, aliases: digests.map((digest) => nameWithDigest(image.reference, digest)) };
}

/** @param inputs everything from which `read` makes the content. */
export async function makeImage(
  { cache, architecture, sourceDateEpoch, onStep }: ImageTarget,
  name: string,
  reference: string,
  inputs: unknown,
  read: (workDirectory: string) => Promise<ImageContent>,
): Promise<MadeImage> {
  const key = cacheKey({ format, reference, architecture: architecture.name, sourceDateEpoch, inputs });
  const directory = await cached(cache, imagesStage, key, async (output) => {
    onStep?.(`Making the image ${reference}.`);
    const workDirectory = path.join(output, 'work');
    await mkdir(workDirectory);
    await writeImage(await read(workDirectory), { reference, architecture, sourceDateEpoch, output });
    await rm(workDirectory, { recursive: true });
  });
  return {
    name,
    reference,
    directory,
    description: await readFile(path.join(directory, imageFiles.description), 'utf8'),
  };
}

export const imagesDirectory = 'usr/lib/trivet/images';
const imagePathOf = (name: string): string => path.join(imagesDirectory, name);
export const imageDocuments = [imageFiles.description, imageFiles.config, imageFiles.manifest];

/** Writes an image's directory below `output`, as the root file system has it. */
export async function extractImage({ name, directory }: MadeImage, output: string): Promise<void> {
  for (const file of imageDocuments)
    await placeCopy(output, path.join(name, file), path.join(directory, file));
  await placeDirectory(output, path.join(name, 'rootfs'));
  const exactly = ['--numeric-owner', '--preserve-permissions', '--xattrs', '--xattrs-include=*'];
  const [layer, target] = [path.join(directory, imageFiles.layer), path.join(output, name, 'rootfs')];
  await run('tar', ['--extract', ...exactly, '--file', layer, '--directory', target]);
}

/** Adds the images' descriptions to the tree of the root file system. */
export async function placeDescriptions(tree: string, images: readonly MadeImage[]): Promise<void> {
  for (const { name, directory } of images) {
    for (const file of imageDocuments)
      await placeCopy(tree, path.join(imagePathOf(name), file), path.join(directory, file));
  }
}

/** The images' files, for `makeRootFileSystem`. */
export function archivesOf(images: readonly MadeImage[]): readonly AddedArchive[] {
  return images.map(({ name, directory }) => {
    return {
      directory: path.join(imagePathOf(name), 'rootfs'),
      archive: path.join(directory, imageFiles.layer),
    };
  });
}

/**
 * Makes the content of the built-in image trivet.local/pause:1. Its only program (`native/pause/`) runs as
 * long as its pod exists, and holds the namespaces that the pod's containers share.
 */
async function makePauseImage(program: string): Promise<ImageContent> {
  const root = newDirectory();
  placeFile(root, '/pause', await readFile(program), 0o755);
  return { root, settings: { Entrypoint: ['/pause'], WorkingDir: '/' } };
}
