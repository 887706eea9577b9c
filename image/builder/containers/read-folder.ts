/** Reads a folder of the user for a container image. Owners, dates and the umask do not reach the image. */
import { lstatSync, type Stats } from 'node:fs';
import { readdir, readlink } from 'node:fs/promises';
import path from 'node:path';
import { messageOf } from '../../../runtime/base/message-of.ts';
import { BuildError } from '../../base/build-error.ts';
import { digestOfContent } from '../../base/file-tree/digests.ts';
import {
  type DirectoryNode,
  directoryAt,
  namesOf,
  newDirectory,
  ownedByRoot,
  place,
  type TreeNode,
  walk,
} from '../../base/file-tree/file-tree.ts';
import { isDependencyFolder, privateKindOf } from '../secrets/private-files.ts';
import { type FolderFilter, filterOf, patternFor } from './node/ignore-patterns.ts';
import { digestOf } from './write-image.ts';

/** Adds the folder's content to the directory `target`, which keeps its other files. */
export async function placeFolder(
  root: DirectoryNode,
  target: string,
  folder: string,
  exclude: readonly string[] = [],
): Promise<void> {
  placeTree(root, target, await readFolder(folder, folderFilter(folder, exclude)));
}

/**
 * Leaves out what the patterns match, and the private files, unless an exception in `exclude` names one.
 * @param before patterns that `exclude` overrides
 */
export function folderFilter(
  folder: string,
  exclude: readonly string[],
  before: readonly string[] = [],
): FolderFilter {
  const { keeps, visits } = filterOf([...before, ...exclude]);
  const isOwn = (name: string): boolean =>
    !`${path.basename(folder)}/${name}`.split('/').some(isDependencyFolder);
  const isPrivate = (name: string): boolean =>
    isOwn(name) &&
    privateKindOf(path.join(folder, name)) !== null &&
    !exclude.includes(`!${patternFor(name)}`);
  return { keeps, visits: (name) => visits(name) && !isPrivate(name) };
}

export function placeTree(root: DirectoryNode, target: string, tree: DirectoryNode): void {
  directoryAt(root, namesOf(target));
  for (const { path: name, node } of walk(tree)) {
    if (node.kind === 'directory') directoryAt(root, namesOf(`${target}/${name}`));
    else place(root, `${target}/${name}`, node);
  }
}

/** @throws BuildError if the folder cannot be read */
export async function folderDigest(folder: string, exclude: readonly string[] = []): Promise<string> {
  try {
    return await treeDigest(await readFolder(folder, folderFilter(folder, exclude)));
  } catch (error) {
    throw new BuildError(
      'recipe',
      `images: folders: ${folder} cannot be read (${messageOf(error)}): create or repair the folder, or correct "source", which is relative to the recipe.`,
    );
  }
}

/** @param tree the result of `readFolder` */
export async function treeDigest(tree: DirectoryNode): Promise<string> {
  const entries: unknown[] = [];
  for (const { path: name, node } of walk(tree)) {
    const hash = node.kind === 'file' ? await digestOfContent(node.content) : '';
    entries.push([name, node.kind, node.ownership.mode, node.kind === 'link' ? node.target : hash]);
  }
  return digestOf(JSON.stringify(entries));
}

/**
 * Unlike `file-tree/read-directory.ts`, ignores hard links and most of the mode, which differ between copies.
 */
export async function readFolder(folder: string, filter?: FolderFilter, above = ''): Promise<DirectoryNode> {
  const directory = newDirectory();
  for (const name of await readdir(folder)) {
    const relative = `${above}${name}`;
    // Git's files differ between clones, and may contain a login.
    if (name === '.git' || filter?.visits(relative) === false) continue;
    const file = path.join(folder, name);
    const stats = lstatSync(file);
    const isKept = filter?.keeps(relative) ?? true;
    if (stats.isDirectory()) {
      const inner = await readFolder(file, filter, `${relative}/`);
      if (isKept || inner.entries.size > 0) directory.entries.set(name, inner);
    } else if (isKept) directory.entries.set(name, await readNode(file, stats));
  }
  return directory;
}

async function readNode(file: string, stats: Stats): Promise<TreeNode> {
  if (stats.isSymbolicLink())
    return { kind: 'link', ownership: ownedByRoot(0o777), target: await readlink(file) };
  if (!stats.isFile()) throw new Error(`${file} is a socket, pipe or device`);
  return {
    kind: 'file',
    ownership: ownedByRoot(stats.mode & 0o100 ? 0o755 : 0o644),
    content: { file, offset: 0, sizeBytes: stats.size },
  };
}
