/** The layout of a qcow2 disk image, version 3. Integers are big-endian. (QEMU, docs/interop/qcow2.txt) */
import type { Layout } from '../../../../runtime/base/formats/struct.ts';

export const clusterBits = 16;
export const clusterSize = 2 ** clusterBits;
/** Entries of L1, L2 and refcount tables have eight bytes each. A refcount has two. */
export const entriesPerTable = clusterSize / 8;
export const refcountOrder = 4;
export const refcountsPerBlock = clusterSize / 2;
export const headerSize = 104;

/** The other fields stay zero: no backing file, no encryption, no snapshots and no features. */
export const header = {
  magic: { offset: 0, type: 'bytes4' },
  version: { offset: 4, type: 'u32' },
  clusterBits: { offset: 20, type: 'u32' },
  /** The size of the guest's disk in bytes. */
  virtualSize: { offset: 24, type: 'u64' },
  l1Entries: { offset: 36, type: 'u32' },
  l1Offset: { offset: 40, type: 'u64' },
  refcountTableOffset: { offset: 48, type: 'u64' },
  refcountTableClusters: { offset: 56, type: 'u32' },
  refcountOrder: { offset: 96, type: 'u32' },
  headerSize: { offset: 100, type: 'u32' },
} as const satisfies Layout;

/**
 * Flag in entries of L1 and L2: this is the only reference to the cluster, so the cluster may be overwritten
 * in place.
 */
export const copiedFlag = 1n << 63n;
/**
 * Flag in entries of L2: the cluster is compressed. The low bits of the entry then hold the offset of the
 * compressed data. The higher bits hold the number of sectors that the data occupies, minus one.
 */
export const compressedFlag = 1n << 62n;
export const compressedSectorsShift = 62n - BigInt(clusterBits - 8);
export const sectorSize = 512;
