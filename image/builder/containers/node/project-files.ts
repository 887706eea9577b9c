/** Chooses the files of a Node project's folder that belong into its image. */
import { existsSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { messageOf } from '../../../../runtime/base/message-of.ts';
import { orNull } from '../../../../runtime/base/or-null.ts';
import { BuildError } from '../../../base/build-error.ts';
import type { DirectoryNode } from '../../../base/file-tree/file-tree.ts';
import type { NodeSource } from '../../recipe/images-schema.ts';
import { isVariablesFile } from '../../secrets/private-files.ts';
import { surveyFolder } from '../../secrets/survey-folder.ts';
import { folderFilter, readFolder, treeDigest } from '../read-folder.ts';
import { type FolderFilter, filterOf, patternFor } from './ignore-patterns.ts';
import { lockFiles, otherLockFiles } from './read-project.ts';

/** The packages follow from these files, so the project's digest must cover them. */
const alwaysIncluded = ['!package.json', '!package-lock.json', '!npm-shrinkwrap.json'];
/** Package managers leave one of these in or beside a node_modules that they have filled. */
const installerMarks = [
  'node_modules/.package-lock.json',
  'node_modules/.modules.yaml',
  'node_modules/.yarn-integrity',
  'node_modules/.yarn-state.yml',
  ...lockFiles,
  ...Object.keys(otherLockFiles),
];

export function readProjectFiles(folder: string, exclude: readonly string[] = []): Promise<DirectoryNode> {
  return readFolder(folder, projectFilter(folder, exclude));
}

export function projectFilter(folder: string, exclude: readonly string[]): FolderFilter {
  const ignored = readIgnoreFile(path.join(folder, '.dockerignore'));
  const { keeps, visits } = folderFilter(folder, [...exclude, ...alwaysIncluded], ignored);
  return { keeps, visits: (name) => visits(name) && packagesAt(folder, name, exclude) === null };
}

/** Returns the absolute paths that are left out, although no pattern of the user names them. */
export function findLeftOut(folder: string, exclude: readonly string[]) {
  const { visits, keeps } = filterOf([...readIgnoreFile(path.join(folder, '.dockerignore')), ...exclude]);
  const packages: string[] = [];
  const { login } = surveyFolder(folder, (name) => {
    if (keeps(name) && packagesAt(folder, name, exclude) === 'foreign')
      packages.push(path.join(folder, name));
    return visits(name);
  });
  const variables = login.filter((file) => isVariablesFile(file) && keeps(path.relative(folder, file)));
  return { packages, variables };
}

/**
 * Recognizes a node_modules that was installed for the developer's computer. The build installs the `locked`
 * ones anew. Any other node_modules is a compiler's output, as with Nuxt and Next.js, and ships.
 */
function packagesAt(folder: string, name: string, exclude: readonly string[]): 'locked' | 'foreign' | null {
  const [owner = '', inner] = name.split(/(?:^|\/)node_modules(?=\/|$)/);
  if (inner !== '' || path.posix.basename(name) !== 'node_modules') return null;
  if (owner === '' || isWorkspace(folder, owner)) return 'locked';
  const isInstalled = installerMarks.some((mark) => existsSync(path.join(folder, owner, mark)));
  return isInstalled && !exclude.includes(`!${patternFor(name)}`) ? 'foreign' : null;
}

/** `readProject` reports a lock file that cannot be read. */
function isWorkspace(folder: string, name: string): boolean {
  const lock = lockFiles.map((file) => path.join(folder, file)).find(existsSync);
  if (lock === undefined) return false;
  return Object.hasOwn(orNull(() => JSON.parse(readFileSync(lock, 'utf8').trim()).packages) ?? {}, name);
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
    return await treeDigest(await readProjectFiles(folder, exclude));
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
