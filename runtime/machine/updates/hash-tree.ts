/**
 * Computes the hash tree of dm-verity as `veritysetup format` does, with SHA-256 and blocks of 4 KiB. This
 * way, a patch does not need to contain the tree. That saves space, because zstd cannot compress the tree.
 * Pure.
 */
import { createHash } from 'node:crypto';

export const hashBlockBytes = 4096;
const digestBytes = 32;

/** The superblock, which is in the block before the tree. Offsets in bytes; numbers are little endian. */
const superblock = { magic: 'verity\0\0', saltBytes: 80, salt: 88, maxSalt: 256 };

/** Returns null if the block is not a superblock. */
export function saltOf(block: Uint8Array): Uint8Array | null {
  const bytes = Buffer.from(block);
  if (bytes.length < superblock.salt + superblock.maxSalt) return null;
  if (bytes.toString('latin1', 0, superblock.magic.length) !== superblock.magic) return null;
  const length = bytes.readUInt16LE(superblock.saltBytes);
  if (length > superblock.maxSalt) return null;
  return bytes.subarray(superblock.salt, superblock.salt + length);
}

/**
 * Returns the digests of the content's blocks, one after the other.
 * @param content whole blocks
 */
export function hashBlocks(content: Uint8Array, salt: Uint8Array): Buffer {
  const digests = Buffer.alloc(Math.ceil(content.length / hashBlockBytes) * digestBytes);
  for (let at = 0, next = 0; at < content.length; at += hashBlockBytes, next += digestBytes) {
    const block = content.subarray(at, at + hashBlockBytes);
    createHash('sha256').update(salt).update(block).digest().copy(digests, next);
  }
  return digests;
}

/**
 * Returns the whole tree, the top level first. Each level consists of the digests of the blocks below it.
 * @param leaves the digests of all blocks of the root file system
 */
export function buildTree(leaves: Uint8Array, salt: Uint8Array): Buffer {
  const levels: Buffer[] = [];
  for (let digests = leaves; ; digests = hashBlocks(levels[0]!, salt)) {
    const level = Buffer.alloc(Math.ceil(digests.length / hashBlockBytes) * hashBlockBytes);
    level.set(digests);
    levels.unshift(level);
    if (level.length <= hashBlockBytes) return Buffer.concat(levels);
  }
}
