/** Chooses the files of a Node project's folder that belong into its image. */
import { existsSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { messageOf } from '../../../../runtime/base/message-of.ts';
import { BuildError } from '../../../base/build-error.ts';
import type { DirectoryNode } from '../../../base/file-tree/file-tree.ts';
import type { NodeSource } from '../../recipe/images-schema.ts';
import { folderFilter, readFolder, treeDigest } from '../read-folder.ts';
import { type FolderFilter, patternFor } from './ignore-patterns.ts';

/** The packages follow from these files, so the project's digest must cover them. */
const alwaysIncluded = ['!package.json', '!package-lock.json', '!npm-shrinkwrap.json'];

export function readProjectFiles(folder: string, exclude: readonly string[] = []): Promise<DirectoryNode> {
  return readFolder(folder, projectFilter(folder, exclude));
}

export function projectFilter(folder: string, exclude: readonly string[]): FolderFilter {
  const ignored = readIgnoreFile(path.join(folder, '.dockerignore'));
  const { keeps, visits } = folderFilter(folder, [...exclude, ...alwaysIncluded], ignored);
  // The folder's own packages are for the developer's computer.
  return { keeps, visits: (name) => path.posix.basename(name) !== 'node_modules' && visits(name) };
}

/** Returns no lines for a missing file. */
export function readIgnoreFile(file: string): readonly string[] {
  return existsSync(file)
    ? readFileSync(file, 'utf8')
        .replace(/^\uFEFF/, '')
        .split(/\r?\n/)
    : [];
}

/** @throws BuildError if the folder cannot be read */
export async function projectDigest(folder: string, exclude?: readonly string[]): Promise<string> {
  try {
    return await treeDigest(await readProjectFiles(folder, exclude), folder);
  } catch (error) {
    throw new BuildError(
      'recipe',
      `images: node: ${folder} cannot be read (${messageOf(error)}): repair the folder, or correct the path, which is relative to the recipe.`,
    );
  }
}

/**
 * Excludes the recipe and its keys from a project that contains them, as with `node: .`.
 * @param files paths relative to `directory`
 */
export function withoutOwnFiles<Source extends NodeSource>(
  node: Source,
  directory: string,
  files: readonly (string | undefined)[],
): Source {
  const inside = files
    .filter((file) => file !== undefined)
    .map((file) => path.relative(path.resolve(directory, node.source), path.resolve(directory, file)))
    .filter((file) => file !== '' && !file.startsWith('../'));
  if (inside.length === 0) return node;
  return { ...node, exclude: [...(node.exclude ?? []), ...inside.map(patternFor)] };
}
