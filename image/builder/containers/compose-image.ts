/** Adds the user's Node project, folders, files and settings to a base from Debian or from a registry. */
import path from 'node:path';
import type { Cache } from '../../base/cache/cache.ts';
import { type DirectoryNode, directoryAt, namesOf } from '../../base/file-tree/file-tree.ts';
import { contentOf } from '../recipe/file-schema.ts';
import type { RecipeImage } from '../recipe/images-schema.ts';
import { placeFile } from './debian-image.ts';
import { addNodeProject } from './node/node-image.ts';
import { placeFolder } from './read-folder.ts';
import { nodeAt } from './read-tree.ts';
import { changeSettings } from './run-settings.ts';
import { addAccount } from './users.ts';
import type { ImageContent } from './write-image.ts';

export interface ComposeOptions {
  readonly cache: Cache;
  /** The paths in the image's fields are relative to this directory. */
  readonly recipeDirectory: string;
}

/** Changes the tree of `base` in place. Later parts replace earlier ones: project, folders, files. */
export async function composeImage(
  base: ImageContent,
  image: RecipeImage,
  options: ComposeOptions,
): Promise<ImageContent> {
  const { root } = base;
  const { node, user, workingDirectory } = image;
  const defaults = node ? await addNodeProject(base, { ...image, node }, options) : base.settings;
  for (const folder of image.folders ?? [])
    await placeFolder(
      root,
      folder.path,
      path.resolve(options.recipeDirectory, folder.source),
      folder.exclude,
    );
  for (const file of image.files ?? [])
    placeFile(root, file.path, contentOf(file), Number.parseInt(file.mode, 8));
  if (user !== undefined) await addAccount(root, user);
  if (workingDirectory !== undefined) provideDirectory(root, workingDirectory);
  return { ...base, settings: changeSettings(defaults, image) };
}

/** A file at this path stays, and `checkCommand` reports it. */
function provideDirectory(root: DirectoryNode, directory: string): void {
  if (nodeAt(root, directory) === undefined) directoryAt(root, namesOf(directory));
}
