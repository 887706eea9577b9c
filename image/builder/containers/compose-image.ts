/** Adds the user's Node project, folders, files and settings to a base from Debian or from a registry. */
import path from 'node:path';
import { digestOfContent } from '../../base/file-tree/digests.ts';
import { type DirectoryNode, directoryAt, namesOf, walk } from '../../base/file-tree/file-tree.ts';
import type { BuildContext } from '../context.ts';
import { contentOf } from '../recipe/file-schema.ts';
import type { RecipeImage } from '../recipe/images-schema.ts';
import { placeFile } from './debian-image.ts';
import { addNodeProject } from './node/node-image.ts';
import { placeFolder } from './read-folder.ts';
import { nodeAt } from './read-tree.ts';
import { changeSettings } from './run-settings.ts';
import { addAccount } from './users.ts';
import type { ImageContent } from './write-image.ts';

/** The dates of the user's files lie in the 194 days after this one, in seconds since 1970. */
const firstDate = Date.UTC(2026, 0, 1) / 1000;

export type ComposeOptions = Pick<BuildContext, 'cache' | 'recipeDirectory'>;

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
  await dateByContent(root);
  if (user !== undefined) await addAccount(root, user);
  if (workingDirectory !== undefined) provideDirectory(root, workingDirectory);
  return { ...base, settings: changeSettings(defaults, image) };
}

/**
 * Web servers tell browsers by its date and size whether a file has changed. The date comes from the content,
 * so that builds stay reproducible. The base's files have dates, and those of npm packages need none.
 */
async function dateByContent(root: DirectoryNode): Promise<void> {
  for (const { path: name, node } of walk(root)) {
    if (node.kind !== 'file' || node.modifiedAt !== undefined || name.includes('node_modules/')) continue;
    node.modifiedAt = firstDate + Number.parseInt((await digestOfContent(node.content)).slice(0, 6), 16);
  }
}

/** A file at this path stays, and `checkCommand` reports it. */
function provideDirectory(root: DirectoryNode, directory: string): void {
  if (nodeAt(root, directory) === undefined) directoryAt(root, namesOf(directory));
}
