/** Chooses the files of a Node project's folder that belong into its image. */
import { existsSync, lstatSync, readdirSync, readFileSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { messageOf } from '../../../../runtime/base/message-of.ts';
import { BuildError } from '../../../base/build-error.ts';
import type { DirectoryNode } from '../../../base/file-tree/file-tree.ts';
import type { NodeSource } from '../../recipe/images-schema.ts';
import { imageKeyFile, publicKeyFile } from '../../signing/key-files.ts';
import { readFolder, treeDigest } from '../read-folder.ts';
import { filterOf, patternFor } from './ignore-patterns.ts';

/** The folder's own packages are for the developer's computer, and the other files hold credentials. */
const neverIncluded = /(^|\/)(node_modules|\.npmrc|\.env|\.env\.[^/]*)$/;
/** The packages follow from these files, so the project's digest must cover them. */
const alwaysIncluded = ['!package.json', '!package-lock.json', '!npm-shrinkwrap.json'];

/** Larger YAML files are data. */
const maxRecipeBytes = 2 ** 20;

export async function readProjectFiles(
  folder: string,
  exclude: readonly string[] = [],
): Promise<DirectoryNode> {
  const ignoreFile = path.join(folder, '.dockerignore');
  const ignored = existsSync(ignoreFile) ? (await readFile(ignoreFile, 'utf8')).replace(/^\uFEFF/, '') : '';
  const { keeps, visits } = filterOf([...ignored.split(/\r?\n/), ...exclude, ...alwaysIncluded]);
  return readFolder(folder, {
    keeps: (name) => keeps(name) && !isSecretRecipe(path.join(folder, name)),
    visits: (name) => !neverIncluded.test(name) && visits(name) && !isTrivetFolder(path.join(folder, name)),
  });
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
export function withoutOwnFiles(
  node: NodeSource,
  directory: string,
  files: readonly (string | undefined)[],
): NodeSource {
  const inside = files
    .filter((file) => file !== undefined)
    .map((file) => path.relative(path.resolve(directory, node.source), path.resolve(directory, file)))
    .filter((file) => file !== '' && !file.startsWith('../'));
  if (inside.length === 0) return node;
  return { ...node, exclude: [...(node.exclude ?? []), ...inside.map(patternFor)] };
}

/** Recognizes any recipe with a cluster's secret, also one that is not being built. */
export function isSecretRecipe(file: string): boolean {
  if (!/\.ya?ml$/.test(file)) return false;
  const stats = lstatSync(file);
  return (
    stats.isFile() &&
    stats.size < maxRecipeBytes &&
    /^cluster:.*\bsecret:/ms.test(readFileSync(file, 'latin1'))
  );
}

/** Recognizes signing keys and the output of builds by their files, because options can put them anywhere. */
export function isTrivetFolder(folder: string): boolean {
  if (!lstatSync(folder).isDirectory()) return false;
  const names = readdirSync(folder);
  if (names.includes(imageKeyFile) && names.includes(publicKeyFile)) return true;
  if (names.some((name) => /^trivet-.*\.(raw|recipe\.yaml)$/.test(name))) return true;
  return path.basename(folder) === 'out' && names.every((name) => isTrivetFolder(path.join(folder, name)));
}
