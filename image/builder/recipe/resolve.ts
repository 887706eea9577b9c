/**
 * Makes a recipe self-contained, by embedding the files that it refers to. The result is kept beside the
 * image and builds the same image anywhere. `resolveApplication` adds the manifests.
 */

import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { stringify } from 'yaml';
import { messageOf } from '../../../runtime/base/message-of.ts';
import { findCaFault, isCaFile, type Registry } from '../../../runtime/config/registries-schema.ts';
import { BuildError } from '../../base/build-error.ts';
import { archiveDigest } from '../containers/archive-digest.ts';
import { projectDigest, withoutOwnFiles } from '../containers/node/project-files.ts';
import { folderDigest, readFolder, treeDigest } from '../containers/read-folder.ts';
import type { RecipeDriver } from './drivers-schema.ts';
import type { FileContent } from './file-schema.ts';
import type { RecipeImage } from './images-schema.ts';
import type { ParsedRecipe } from './parse.ts';
import { readInput } from './read-input.ts';

/**
 * @param file the recipe's file. Paths in the recipe are relative to it.
 * @throws BuildError when a file cannot be read.
 */
export async function resolveRecipe({ recipe, written }: ParsedRecipe, file: string): Promise<ParsedRecipe> {
  const directory = path.dirname(file);
  // One after the other, so that the error always names the first file that cannot be read.
  const files = await Array.fromAsync(recipe.files, (one) => withContent(one, directory));
  const images = await Array.fromAsync(recipe.images, (one) =>
    resolveImage(recipe.strict ? { ...one, isStrict: true } : one, file, recipe.keys),
  );
  const certificates = await Array.fromAsync(recipe.certificates, (one) => certificateText(one, directory));
  const registries = await Array.fromAsync(recipe.registries, (one) => withCaText(one, directory));
  const overlays = await Array.fromAsync(recipe.board?.overlays ?? [], (one) => withContent(one, directory));
  const drivers = await Array.fromAsync(recipe.kernel.drivers, (one) => pinDriver(one, directory));
  const kernel = drivers.length > 0 && { kernel: { ...(written.kernel as object), drivers } };
  // Leave out `keys`, because its directory may exist only where the image was built. Leave out `extends`,
  // because the extended recipe is merged already.
  const { keys: _keys, extends: _extends, ...rest } = written;
  const lists = {
    ...(recipe.board && { board: { ...recipe.board, overlays } }),
    ...(files.length === 0 ? {} : { files }),
    ...(certificates.length === 0 ? {} : { certificates }),
    ...(registries.length === 0 ? {} : { registries }),
  };
  return withImages({ recipe: { ...recipe, ...lists }, written: { ...rest, ...lists, ...kernel } }, images);
}

/** A folder of sources is too large to embed. It must be beside the recipe when the image is built again. */
async function pinDriver(driver: RecipeDriver, directory: string): Promise<RecipeDriver> {
  if (typeof driver === 'string') return driver;
  const folder = path.resolve(directory, driver.source);
  const digest = await readFolder(folder)
    .then(treeDigest)
    .catch((cause) => {
      const message = `kernel.drivers: ${folder} cannot be read (${messageOf(cause)}): correct "source", which is a folder relative to the recipe.`;
      throw new BuildError('recipe', message, { cause });
    });
  if ((driver.digest ?? digest) === digest) return { source: path.basename(folder), digest };
  throw new BuildError(
    'recipe',
    `kernel.drivers: the folder ${driver.source} has the digest ${digest}, but the recipe requires ${driver.digest}: use the folder from which the image was built, or remove "digest".`,
  );
}

export function withImages({ recipe, written }: ParsedRecipe, images: RecipeImage[]): ParsedRecipe {
  // Archives and folders are too large to embed. They must be beside the recipe when the image is built
  // again. The archive that an engine has built replaces `build`, whose arguments can be secrets.
  const portable = images.map(
    ({ build: _build, isStrict: _strict, installed: _packages, uses: _uses, ...image }) => ({
      ...image,
      ...(image.archive && { archive: path.basename(image.archive) }),
      ...(image.node && { node: { ...image.node, source: image.name } }),
      ...(image.folders && {
        folders: image.folders.map((one) => ({ ...one, source: path.basename(one.source) })),
      }),
    }),
  );
  return {
    recipe: { ...recipe, images },
    written: { ...written, ...(images.length === 0 ? {} : { images: portable }) },
  };
}

/** Embeds the files of a container image, and records the digests of its archive or folders. */
export async function resolveImage(image: RecipeImage, file: string, keys?: string): Promise<RecipeImage> {
  const { archive, files, folders } = image;
  const directory = path.dirname(file);
  const pin = async (
    kind: 'archive' | 'folder',
    name: string,
    required: string | undefined,
    digestAt = archiveDigest,
  ): Promise<string> => {
    const digest = await digestAt(path.resolve(directory, name));
    if (required !== undefined && required !== digest)
      throw new BuildError(
        'recipe',
        `images: the ${kind} ${name} has the digest ${digest}, but the recipe requires ${required}: use the ${kind} from which the image was built, or remove "digest".`,
      );
    return digest;
  };
  if (archive !== undefined) return { ...image, digest: await pin('archive', archive, image.digest) };
  const node = image.node && withoutOwnFiles(image.node, directory, [path.basename(file), keys]);
  return {
    ...image,
    ...(node && {
      node: {
        ...node,
        digest: await pin('folder', node.source, node.digest, (at) => projectDigest(at, node.exclude)),
      },
    }),
    ...(files && { files: await Array.fromAsync(files, (one) => withContent(one, directory)) }),
    ...(folders && {
      folders: await Array.fromAsync(folders, async (one) => ({
        ...one,
        digest: await pin('folder', one.source, one.digest, (at) => folderDigest(at, one.exclude)),
      })),
    }),
  };
}

/**
 * Returns the recipe of one image as YAML for `parseRecipe`. Sets `name` and `architecture`, because a recipe
 * with several architectures makes several images. Sets `version`, because its default is the version of the
 * builder.
 */
export function formatResolvedRecipe(
  { written }: ParsedRecipe,
  image: {
    readonly name: string;
    readonly version: string;
    readonly architecture: { readonly name: string };
  },
): string {
  const { name, version, architecture } = image;
  return `# The recipe of this image, with the files it names. trivet verify --rebuild builds from it.\n${stringify({ ...written, name, version, architecture: architecture.name })}`;
}

/** Returns the certificate in the file `name`. If `name` is itself a certificate, returns it unchanged. */
async function certificateText(name: string, directory: string): Promise<string> {
  if (name.includes('-----BEGIN')) return name;
  const from = ' (it is relative to the recipe)';
  return readInput(path.resolve(directory, name), { what: 'certificates:', code: 'recipe', from });
}

async function withCaText(registry: Registry, directory: string): Promise<Registry> {
  if (!isCaFile(registry.ca)) return registry;
  const [file, what] = [path.resolve(directory, registry.ca), `registries: ${registry.host}: ca:`];
  const ca = await readInput(file, { what, code: 'recipe', from: ' (it is relative to the recipe)' });
  const fault = findCaFault(ca);
  if (fault !== null) throw new BuildError('recipe', `${what} ${file} ${fault}.`);
  return { ...registry, ca };
}

async function withContent<File extends FileContent & { readonly path?: string }>(
  file: File,
  directory: string,
): Promise<Omit<File, 'source'>> {
  const what = file.path === undefined ? 'board.overlays: a source' : `files: the source of ${file.path}`;
  const { source, ...rest } = file;
  if (source === undefined) return file;
  const bytes = await readFile(path.resolve(directory, source)).catch((cause) => {
    throw new BuildError(
      'recipe',
      `${what} cannot be read: ${path.resolve(directory, source)} (it is relative to the recipe)`,
      { cause },
    );
  });
  const text = bytes.toString('utf8');
  return Buffer.from(text).equals(bytes)
    ? { ...rest, content: text }
    : { ...rest, base64: bytes.toString('base64') };
}
