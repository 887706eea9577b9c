/** Measures a disk as the agent may use it. On an appliance, this includes blocks that pods cannot take. */
import { statfsSync } from '../host/files.ts';

export interface DiskSpace {
  readonly sizeBytes: number;
  readonly freeBytes: number;
  /** The part of `freeBytes` that only the system may use. */
  readonly reservedBytes: number;
  /** From 0 to 1. The value is 1 for file systems without a fixed number of inodes. */
  readonly freeInodes: number;
}

/**
 * The group that may use the reserved blocks of the data partition (`image/builder/units/system/var.mount`).
 */
const reserveGroup = 4_000_000_000;
/** ext4 reports up to this many blocks as free that it keeps for its own metadata. */
const metadataBlocks = 4096;

export function readDiskSpace(directory: string): DiskSpace {
  const { blocks, bavail, bfree, bsize, files, ffree } = statfsSync(directory);
  const hasReserve = process.getgroups?.().includes(reserveGroup) === true;
  const reserved = hasReserve ? Math.max(0, bfree - bavail - metadataBlocks) : 0;
  return {
    sizeBytes: blocks * bsize,
    freeBytes: (bavail + reserved) * bsize,
    reservedBytes: reserved * bsize,
    freeInodes: files === 0 ? 1 : ffree / files,
  };
}
