/** Finds damage in a slot that does not run, by computing its hash tree anew. */
import { type Device, partitionFile, type Slot } from './device.ts';
import { buildTree, dataBytesOf, hashBlockBytes, hashBlocks, saltOf } from './hash-tree.ts';
import { readingFile } from './kernel-image.ts';

const pieceBytes = 256 * hashBlockBytes;

/** Whether the root and its hash tree can be read, and fit each other. Blocks for some seconds. */
export function isSlotIntact(device: Device, slot: Slot): boolean {
  try {
    return readingFile(partitionFile(device, `verity-${slot}`), (readTree) => {
      const superblock = readTree(0, hashBlockBytes);
      const salt = saltOf(superblock);
      if (salt === null) return false;
      const leaves = hashRoot(partitionFile(device, `root-${slot}`), dataBytesOf(superblock), salt);
      const tree = buildTree(leaves, salt);
      return tree.length > 0 && tree.equals(readTree(hashBlockBytes, tree.length));
    });
  } catch {
    return false;
  }
}

function hashRoot(file: string, sizeBytes: number, salt: Uint8Array): Buffer {
  return readingFile(file, (read) => {
    const digests: Buffer[] = [];
    for (let at = 0; at < sizeBytes; at += pieceBytes)
      digests.push(hashBlocks(read(at, Math.min(pieceBytes, sizeBytes - at)), salt));
    return Buffer.concat(digests);
  });
}
