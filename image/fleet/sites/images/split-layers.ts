/**
 * Splits the files of a merged image into layers, by folders. A change of the user's code then leaves the
 * layers of the base and of the dependencies as they are, so that no site downloads them again. Pure.
 */
import { sizeOf } from '../../../base/file-tree/content.ts';
import { type DirectoryNode, newDirectory } from '../../../base/file-tree/file-tree.ts';

/** A smaller folder stays in the layer of its parent. */
const minLayerBytes = 4 * 2 ** 20;
/** An image that would have more layers gets larger ones. */
const maxLayers = 32;

/** Each file is in one layer. Folders lose their dates, which change with any file in them. */
export function splitLayers(root: DirectoryNode, minBytes = minLayerBytes): readonly DirectoryNode[] {
  const { layers, rest } = split(root, minBytes);
  return layers.length < maxLayers ? [...layers, rest] : splitLayers(root, 2 * minBytes);
}

function split(folder: DirectoryNode, minBytes: number) {
  const layers: DirectoryNode[] = [];
  const rest = newDirectory(folder.ownership);
  let restBytes = 0;
  for (const name of [...folder.entries.keys()].sort()) {
    const node = folder.entries.get(name)!;
    if (node.kind !== 'directory') {
      rest.entries.set(name, node);
      restBytes += node.kind === 'file' ? sizeOf(node.content) : 0;
      continue;
    }
    const inner = split(node, minBytes);
    const isLayer = inner.restBytes >= minBytes;
    for (const layer of isLayer ? [...inner.layers, inner.rest] : inner.layers)
      layers.push({ ...newDirectory(folder.ownership), entries: new Map([[name, layer]]) });
    if (isLayer) continue;
    rest.entries.set(name, inner.rest);
    restBytes += inner.restBytes;
  }
  return { layers, rest, restBytes };
}
