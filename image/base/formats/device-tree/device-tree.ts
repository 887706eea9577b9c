/** Reads and writes flattened device trees (Devicetree Specification 0.4, chapter 5). Pure. */
import { alignUp } from '../../../../runtime/base/formats/struct.ts';

/** The properties of each node, by the node's path. A node comes after its parent, and the root is `/`. */
export type DeviceTree = ReadonlyMap<string, Properties>;
export type Properties = ReadonlyMap<string, Buffer>;

const magic = 0xd00dfeed;
const token = { beginNode: 1, endNode: 2, property: 3, nop: 4, end: 9 } as const;
const headerBytes = 40;
/** An empty list of reserved memory has one entry of zeros. */
const reservationBytes = 16;

/** @throws RangeError if the bytes are not a complete device tree. */
export function decodeDeviceTree(bytes: Buffer): DeviceTree {
  if (bytes.readUInt32BE(0) !== magic || bytes.readUInt32BE(4) > bytes.length)
    throw new RangeError('it is not a complete device tree');
  const strings = bytes.readUInt32BE(12);
  const textAt = (offset: number): string => bytes.toString('latin1', offset, bytes.indexOf(0, offset));
  const tree = new Map<string, Map<string, Buffer>>();
  const names: string[] = [];
  for (let at = bytes.readUInt32BE(8); ;) {
    const kind = bytes.readUInt32BE(at);
    at += 4;
    if (kind === token.end) return tree;
    if (kind === token.beginNode) {
      names.push(textAt(at));
      tree.set(names.join('/') || '/', new Map());
      at += alignUp(textAt(at).length + 1, 4);
    } else if (kind === token.property) {
      const value = bytes.subarray(at + 8, at + 8 + bytes.readUInt32BE(at));
      tree.get(names.join('/') || '/')?.set(textAt(strings + bytes.readUInt32BE(at + 4)), value);
      at += 8 + alignUp(value.length, 4);
    } else if (kind === token.endNode) names.pop();
    else if (kind !== token.nop) throw new RangeError(`the device tree has the unknown token ${kind}`);
  }
}

export function encodeDeviceTree(tree: DeviceTree): Buffer {
  let strings = '';
  const encodeNode = (node: string): Buffer[] => [
    cells(token.beginNode),
    padded(Buffer.from(`${node.slice(node.lastIndexOf('/') + 1)}\0`)),
    ...[...(tree.get(node) ?? [])].flatMap(([name, value]) => {
      if (!strings.includes(`${name}\0`)) strings += `${name}\0`;
      return [cells(token.property, value.length, strings.indexOf(`${name}\0`)), padded(value)];
    }),
    ...[...tree.keys()].filter((other) => parentOf(other) === node).flatMap(encodeNode),
    cells(token.endNode),
  ];
  const structure = Buffer.concat([...encodeNode('/'), cells(token.end)]);
  const structureOffset = headerBytes + reservationBytes;
  const stringsOffset = structureOffset + structure.length;
  const [version, oldestVersion, bootProcessor] = [17, 16, 0];
  return Buffer.concat([
    cells(magic, stringsOffset + strings.length, structureOffset, stringsOffset, headerBytes),
    cells(version, oldestVersion, bootProcessor, strings.length, structure.length),
    Buffer.alloc(reservationBytes),
    structure,
    Buffer.from(strings),
  ]);
}

/** Null for the root. */
export function parentOf(node: string): string | null {
  return node === '/' ? null : node.slice(0, node.lastIndexOf('/')) || '/';
}

function cells(...values: readonly number[]): Buffer {
  const bytes = Buffer.alloc(4 * values.length);
  for (const [index, value] of values.entries()) bytes.writeUInt32BE(value, 4 * index);
  return bytes;
}

function padded(bytes: Buffer): Buffer {
  return Buffer.concat([bytes], alignUp(bytes.length, 4));
}

/**
 * Makes the overlay that turns one tree into another.
 * @throws RangeError unless the trees differ only in changed and added properties.
 */
export function overlayBetween(base: DeviceTree, wanted: DeviceTree): DeviceTree {
  const overlay = new Map<string, Properties>([['/', new Map()]]);
  let fragments = 0;
  for (const node of new Set([...base.keys(), ...wanted.keys()])) {
    const [before, after] = [base.get(node), wanted.get(node)];
    if (before === undefined || after === undefined) throw new RangeError(`only one tree has ${node}`);
    const removed = [...before.keys()].find((name) => !after.has(name));
    if (removed !== undefined) throw new RangeError(`an overlay cannot remove ${removed} from ${node}`);
    const changed = new Map([...after].filter(([name, value]) => !before.get(name)?.equals(value)));
    // The program that applies an overlay renumbers the overlay's handles.
    if (changed.has('phandle')) throw new RangeError(`an overlay cannot change the handle of ${node}`);
    if (changed.size === 0) continue;
    const fragment = `/fragment@${fragments++}`;
    overlay.set(fragment, new Map([['target-path', Buffer.from(`${node}\0`)]]));
    overlay.set(`${fragment}/__overlay__`, changed);
  }
  return overlay;
}
