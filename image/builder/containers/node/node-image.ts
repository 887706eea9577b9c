/** Puts a Node project and its installed packages into an image, and derives the command that starts it. */
import path from 'node:path';
import { BuildError } from '../../../base/build-error.ts';
import type { Cache } from '../../../base/cache/cache.ts';
import { applyArchive } from '../../../base/file-tree/apply-archive.ts';
import {
  type DirectoryNode,
  newDirectory,
  ownedByRoot,
  place,
  walk,
} from '../../../base/file-tree/file-tree.ts';
import type { BuildContext } from '../../context.ts';
import type { NodeSource, RecipeImage } from '../../recipe/images-schema.ts';
import { blobFile } from '../../registry/blob-store.ts';
import { placeTree } from '../read-folder.ts';
import { nodeAt, realPathAt } from '../read-tree.ts';
import { changeSettings, environmentOf, searchPath } from '../run-settings.ts';
import type { ImageContent, RunSettings } from '../write-image.ts';
import { readProjectFiles } from './project-files.ts';
import { type NodeProject, readProject } from './read-project.ts';

export const projectDirectory = '/app';

/** Changes the tree of `base` in place, and returns the settings that start the project. */
export async function addNodeProject(
  { root, settings }: ImageContent,
  image: RecipeImage & { readonly node: NodeSource },
  { cache, recipeDirectory }: Pick<BuildContext, 'cache' | 'recipeDirectory'>,
): Promise<RunSettings> {
  const project = await readProject(path.resolve(recipeDirectory, image.node.source));
  const files = await readProjectFiles(project.folder, image.node.exclude);
  placeTree(root, projectDirectory, files);
  if (image.installed) placeTree(root, projectDirectory, readInstalled(cache, image.installed.digest));
  linkWorkspaceCommands(root, project);
  const PATH = `${projectDirectory}/node_modules/.bin:${environmentOf(settings).PATH ?? searchPath}`;
  return changeSettings(settings, {
    command: image.command ?? startCommandOf(project, files),
    environment: { PATH, NODE_ENV: 'production' },
    workingDirectory: projectDirectory,
  });
}

/** npm links only commands whose files exist, and it gets no more of a workspace than its package.json. */
function linkWorkspaceCommands(root: DirectoryNode, { packages }: NodeProject): void {
  for (const [location, { link, resolved = '' }] of Object.entries(packages))
    for (const [name, file] of Object.entries((link && packages[resolved]?.bin) || {})) {
      const program = realPathAt(root, `${projectDirectory}/${location}/${file}`);
      const node = program === undefined ? undefined : nodeAt(root, program);
      if (program === undefined || node?.kind !== 'file') continue;
      const commands = location.replace(/(@[^/]+\/)?[^/]+$/, '.bin');
      place(root, program, { ...node, ownership: ownedByRoot(0o755) });
      const command = { kind: 'link', ownership: ownedByRoot(0o777), target: program } as const;
      place(root, `${projectDirectory}/${commands}/${path.posix.basename(name)}`, command);
    }
}

/** Returns the installed packages, with paths relative to the project. */
export function readInstalled(cache: Cache, digest: string): DirectoryNode {
  const tree = newDirectory();
  applyArchive(tree, blobFile(cache, digest), { keepsDirectoryLinks: false });
  // The files get the date of the image, like the project's own.
  for (const { node } of walk(tree)) delete node.modifiedAt;
  return tree;
}

/**
 * Follows `npm start`, but needs no npm. A script of plain words runs without a shell, and so gets signals.
 */
function startCommandOf({ manifest, folder }: NodeProject, files: DirectoryNode): readonly string[] {
  const { scripts, main } = manifest;
  if (scripts.start?.trim()) {
    const script = [scripts.prestart, scripts.start].filter(Boolean).join(' && ').trim();
    const isPlain = /^[\w./@+-]+( +[\w./@+=:,-]+)*$/.test(script) && !script.startsWith('exec ');
    return isPlain ? script.split(/ +/) : ['/bin/sh', '-c', script];
  }
  const has = (name: string): boolean => nodeAt(files, name) !== undefined;
  // `npm init` writes "main": "index.js", even if there is no such file.
  const file =
    [main, 'server.js', 'index.js'].find((name) => name && (has(name) || has(`${name}.js`))) ?? main;
  if (file) return ['node', file];
  throw new BuildError(
    'recipe',
    `${folder}/package.json does not say how to start the program: add "scripts.start" or "main" to it, or set "command".`,
  );
}
