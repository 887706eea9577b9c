/**
 * Divides the root into layers, which `erofs.ts` appends to one another. Files that rarely change come first,
 * so that a later build finds them in the cache, at the same place of the disk. Pure.
 */
import {
  type DirectoryNode,
  lookUp,
  newDirectory,
  place,
  type TreeNode,
  walk,
} from '../../base/file-tree/file-tree.ts';

/** The files and directories of a layer, relative to the root. Those that do not exist are ignored. */
export type LayerPaths = readonly string[];

/**
 * A file belongs to the first layer that names it, together with its hard links. Empty layers are left out.
 * @returns `last` has the other files, and all directories with their owners and dates.
 */
export function divideIntoLayers(root: DirectoryNode, layers: readonly LayerPaths[]) {
  const layerOf = new Map<TreeNode, DirectoryNode>();
  const first = layers.map((paths) => {
    const layer = newDirectory();
    for (const node of paths.flatMap((path) => nodesAt(root, path)))
      if (node.kind !== 'directory' && !layerOf.has(node)) layerOf.set(node, layer);
    return layer;
  });
  const last: DirectoryNode = { ...root, entries: new Map() };
  for (const { path, node } of walk(root))
    place(
      layerOf.get(node) ?? last,
      path,
      node.kind === 'directory' ? { ...node, entries: new Map() } : node,
    );
  return { first: first.filter(({ entries }) => entries.size > 0), last };
}

function nodesAt(root: DirectoryNode, path: string): readonly TreeNode[] {
  const found = lookUp(root, path);
  if (found?.kind === 'directory') return Array.from(walk(found), ({ node }) => node);
  return found === undefined ? [] : [found];
}
