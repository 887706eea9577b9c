/**
 * Puts files into a tree with the modes that images use, independent of the builder's umask. The calls that
 * every file needs are synchronous, because a round trip to the thread pool takes longer than they do.
 */
import { linkSync, lstatSync, mkdirSync, rmSync } from 'node:fs';
import { chmod, copyFile, readlink, rm, symlink, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { orNull } from '../../../runtime/base/or-null.ts';
import { listTree } from './select.ts';

/** Creates a directory and its parents with mode 0755. `mode` applies only to the directory itself. */
export async function placeDirectory(tree: string, relative: string, mode = 0o755): Promise<void> {
  const directory = path.join(tree, relative);
  const first = mkdirSync(directory, { recursive: true });
  for (let made = directory; first !== undefined && made.length >= first.length; made = path.dirname(made)) {
    await chmod(made, 0o755);
  }
  if (mode !== 0o755) await chmod(directory, mode);
}

export async function placeText(
  tree: string,
  relative: string,
  text: string | Uint8Array,
  mode = 0o644,
): Promise<void> {
  const file = path.join(tree, relative);
  await placeDirectory(tree, path.dirname(relative));
  await rm(file, { force: true });
  await writeFile(file, text);
  await chmod(file, mode);
}

export async function placeLink(tree: string, relative: string, target: string): Promise<void> {
  await placeDirectory(tree, path.dirname(relative));
  await rm(path.join(tree, relative), { force: true });
  await symlink(target, path.join(tree, relative));
}

/**
 * Copies a file or a link from another tree to `relative`. The copy gets mode 0755 if the file is executable,
 * otherwise 0644. `shared` makes a hard link instead if possible, which keeps the mode. Use `shared` only for
 * files that are never changed.
 */
export async function placeCopy(
  tree: string,
  relative: string,
  source: string,
  options: { readonly shared?: boolean } = {},
): Promise<void> {
  const target = path.join(tree, relative);
  const status = lstatSync(source);
  if (status.isSymbolicLink()) {
    await placeLink(tree, relative, await readlink(source));
    return;
  }
  await placeDirectory(tree, path.dirname(relative));
  rmSync(target, { force: true });
  if (options.shared && orNull(() => linkSync(source, target)) !== null) return;
  await copyFile(source, target);
  await chmod(target, status.mode & 0o111 ? 0o755 : 0o644);
}

/** Copies all files and links below `source` into `target`. `placeCopy` explains `options`. */
export async function placeTree(target: string, source: string, options: { readonly shared?: boolean } = {}) {
  for (const file of await listTree(source)) await placeCopy(target, file, path.join(source, file), options);
}
