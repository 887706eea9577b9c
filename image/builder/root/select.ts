/** Selects paths of an unpacked tree with the patterns of `contents.txt`. */
import { opendir } from 'node:fs/promises';
import path from 'node:path';
import type { Architecture } from '../../base/architecture.ts';
import { BuildError } from '../../base/build-error.ts';
import type { ListLine } from './list-file.ts';

/** Returns all files and links of a tree as relative paths, sorted. */
export async function listTree(tree: string): Promise<readonly string[]> {
  // `readdir` would follow links to directories.
  const entries = await Array.fromAsync(await opendir(tree, { recursive: true }));
  return entries
    .filter((entry) => !entry.isDirectory())
    .map((entry) => path.relative(tree, path.join(entry.parentPath, entry.name)))
    .sort();
}

/**
 * @param list the file of the patterns, relative to image/builder/root, for error messages.
 * @throws BuildError that names the line of a pattern without a match.
 */
export function selectPaths(
  paths: readonly string[],
  patterns: readonly ListLine[],
  architecture: Architecture,
  list = 'contents.txt',
): readonly string[] {
  const selected = new Set<string>();
  for (const pattern of patterns) {
    const text = pattern.text
      .replace('{multiarch}', architecture.multiarch)
      .replace('{loader}', architecture.loader);
    const expression = toExpression(text);
    const matching = paths.filter((candidate) => expression.test(candidate));
    if (matching.length === 0) {
      throw new BuildError(
        'packages',
        `image/builder/root/${list}, line ${pattern.number}: none of the base packages has ${pattern.text}; it was renamed or moved to another package.`,
      );
    }
    for (const match of matching) selected.add(match);
  }
  return [...selected].sort();
}

function toExpression(pattern: string): RegExp {
  const relative = pattern.replace(/^\//, '');
  const escaped = relative.replace(/[.+?^${}()|[\]\\]/g, '\\$&').replaceAll('*', '[^/]*');
  return new RegExp(`^${escaped}${pattern.endsWith('/') ? '.*' : ''}$`);
}
