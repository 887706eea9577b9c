import t from 'tap';
import {
  type DirectoryNode,
  lookUp,
  newDirectory,
  ownedByRoot,
  place,
  walk,
} from '../../../base/file-tree/file-tree.ts';
import { placeFile } from '../../../builder/containers/debian-image.ts';
import { splitLayers } from './split-layers.ts';

const filesOf = (tree: DirectoryNode) =>
  [...walk(tree)].flatMap(({ path, node }) => (node.kind === 'file' ? path : []));

t.test('splitLayers keeps each file once, and the owners of its folders', async (t) => {
  const root = newDirectory();
  const ownership = { ...ownedByRoot(0o700), userId: 7 };
  place(root, 'app', { ...newDirectory(ownership), modifiedAt: 5 });
  place(root, 'app/empty', newDirectory());
  for (const [name, size] of Object.entries({
    'app/main': 1,
    'app/lib/a/x': 6,
    'app/lib/b/x': 6,
    'usr/x': 10,
  }))
    placeFile(root, name, Buffer.alloc(size), 0o644);
  const layers = splitLayers(root, 10);
  t.strictSame(layers.map(filesOf), [['app/lib/a/x', 'app/lib/b/x'], ['usr/x'], ['app/main']]);
  for (const layer of [layers[0]!, layers[2]!]) {
    t.has(lookUp(layer, 'app'), { ownership });
    t.equal(lookUp(layer, 'app')?.modifiedAt, undefined);
  }
  t.ok(lookUp(layers[2]!, 'app/empty'));
});

t.test('splitLayers limits the number of layers', async (t) => {
  const root = newDirectory();
  for (let size = 1; size <= 100; size += 1) placeFile(root, `${size}/x`, Buffer.alloc(size), 0o644);
  const layers = splitLayers(root, 1);
  t.ok(layers.length <= 32);
  t.equal(layers.flatMap(filesOf).length, 100);
});
