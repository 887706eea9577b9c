/**
 * The first sector, the table and the directories of a FAT32 file system: Microsoft's "FAT32 File System
 * Specification", 1.03, sections 3, 4, 6 and 7.
 */
import type { Layout } from '../struct.ts';

export const bootSectorSize = 512;

export const bootSector = {
  bytesPerSector: { offset: 11, type: 'u16' },
  sectorsPerCluster: { offset: 13, type: 'u8' },
  reservedSectors: { offset: 14, type: 'u16' },
  tables: { offset: 16, type: 'u8' },
  /** Zero in FAT32, whose root directory is a file. */
  rootEntries: { offset: 17, type: 'u16' },
  /** Zero in FAT32. */
  sectorsPerTable16: { offset: 22, type: 'u16' },
  sectors: { offset: 32, type: 'u32' },
  sectorsPerTable: { offset: 36, type: 'u32' },
  rootCluster: { offset: 44, type: 'u32' },
  infoSector: { offset: 48, type: 'u16' },
  kind: { offset: 82, type: 'bytes8' },
  endMark: { offset: 510, type: 'u16' },
} as const satisfies Layout;

export const endMark = 0xaa55;
export const entrySize = 4;
/** The upper four bits of an entry are reserved. */
export const entryMask = 0x0fffffff;
/** The first two entries of the table belong to no cluster, so clusters are numbered from 2. */
export const firstCluster = 2;
/** An entry of the table with this value or a higher one ends a chain of clusters. */
export const endOfChain = 0x0ffffff8;

export const directoryEntrySize = 32;

export const directoryEntry = {
  name: { offset: 0, type: 'bytes8' },
  extension: { offset: 8, type: 'bytes3' },
  attributes: { offset: 11, type: 'u8' },
  clusterHigh: { offset: 20, type: 'u16' },
  clusterLow: { offset: 26, type: 'u16' },
} as const satisfies Layout;

/** A piece of a long name, in UTF-16. The pieces come before their file's entry, the last piece first. */
export const longNameEntry = {
  first: { offset: 1, type: 'bytes10' },
  second: { offset: 14, type: 'bytes12' },
  third: { offset: 28, type: 'bytes4' },
} as const satisfies Layout;

/** First bytes of a name that have a special meaning. */
export const nameMark = { unused: 0x00, deleted: 0xe5, dot: 0x2e } as const;
export const attribute = { volumeLabel: 0x08, directory: 0x10, longName: 0x0f } as const;
