import { isLocalNode } from '../../../base/local-node.ts';

/**
 * A disk with this much free space is never short of space, whatever percentage of it is in use. A node of
 * `trivet up` borrows the disk of a computer whose other files it cannot delete, and starts with 1 GB.
 */
export const plentifulDiskBytes = isLocalNode ? 512 * 1024 ** 2 : 20 * 1024 ** 3;

/**
 * The space that a large new file must leave free, so that the node neither collects images nor evicts pods.
 */
export function spareBytesOf(diskBytes: number): number {
  return Math.min(0.15 * diskBytes, 1.25 * plentifulDiskBytes);
}
