import t from 'tap';
import { decodeDeviceTree, encodeDeviceTree, overlayBetween } from './device-tree.ts';

const treeOf = (nodes: Record<string, Record<string, string>>) =>
  new Map(
    Object.entries({ '/': {}, ...nodes }).map(([node, values]) => [
      node,
      new Map(Object.entries<string>(values).map(([name, value]) => [name, Buffer.from(value)])),
    ]),
  );

t.test('overlayBetween has the changed and added properties, and survives encoding', async (t) => {
  const overlay = overlayBetween(
    treeOf({ '/x': { a: '1', b: '2' } }),
    treeOf({ '/x': { a: '1', b: '3', c: '' } }),
  );
  const bytes = encodeDeviceTree(overlay);
  t.same(
    decodeDeviceTree(bytes),
    treeOf({ '/fragment@0': { 'target-path': '/x\0' }, '/fragment@0/__overlay__': { b: '3', c: '' } }),
  );
  t.throws(() => decodeDeviceTree(bytes.subarray(0, -1)), /not a complete device tree/);
});

t.test('overlayBetween refuses differences that it cannot express', async (t) => {
  const base = treeOf({ '/x': { phandle: '1' } });
  t.throws(() => overlayBetween(base, treeOf({})), /only one tree has \/x/);
  t.throws(() => overlayBetween(base, treeOf({ '/x': {} })), /cannot remove phandle/);
  t.throws(() => overlayBetween(base, treeOf({ '/x': { phandle: '2' } })), /cannot change the handle/);
});
