/**
 * Checks a FAT32 file system for damage that would make writing dangerous. If a file points to a free
 * cluster, or to a cluster of another file, then deleting the damaged file can free the content of another
 * file. Clusters that are in use but belong to no file only take space, so they are not reported.
 */
import { decodeRecord } from '../struct.ts';
import * as layout from './layout.ts';
import { type FatGeometry, readGeometry } from './used.ts';

export interface FatDamage {
  /** The file or directory, such as `EFI/BOOT/BOOTX64.EFI`. Empty for the root directory. */
  readonly path: string;
  /**
   * `broken`: its chain leads to a cluster that is free or does not exist. `shared`: one of its clusters is
   * also part of another file, or its chain is a loop.
   */
  readonly kind: 'broken' | 'shared';
}

/** Returns exactly `length` bytes of the file system, or throws. */
export type ReadBytes = (offset: number, length: number) => Uint8Array;

interface Entry {
  readonly path: string;
  readonly isDirectory: boolean;
  /** Zero for an empty file. */
  readonly firstCluster: number;
}

interface Table {
  readonly geometry: FatGeometry;
  readonly entries: DataView;
  /** One byte for each cluster: 1 if the cluster belongs to a file that was already checked. */
  readonly taken: Uint8Array;
}

/** @returns null if the bytes are not a FAT32 file system. */
export function findDamage(read: ReadBytes): readonly FatDamage[] | null {
  const geometry = readGeometry(read(0, layout.bootSectorSize));
  if (geometry === null) return null;
  const clusterLimit = layout.firstCluster + geometry.clusters;
  if (clusterLimit * layout.entrySize > geometry.tableBytes) return null;
  const bytes = read(geometry.tableOffset, clusterLimit * layout.entrySize);
  const entries = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  const table: Table = { geometry, entries, taken: new Uint8Array(clusterLimit) };
  const damage: FatDamage[] = [];
  const waiting: Entry[] = [{ path: '', isDirectory: true, firstCluster: geometry.rootCluster }];
  for (const { path, isDirectory, firstCluster } of waiting) {
    if (firstCluster === 0 && !isDirectory) continue;
    const chain = takeChain(table, firstCluster);
    if (typeof chain === 'string') damage.push({ path, kind: chain });
    else if (isDirectory) {
      for (const entry of decodeDirectory(path, readClusters(read, geometry, chain))) waiting.push(entry);
    }
  }
  return damage;
}

/** Returns the clusters of a chain and marks them as taken, or returns what is wrong with the chain. */
function takeChain({ entries, taken }: Table, first: number): readonly number[] | FatDamage['kind'] {
  const chain: number[] = [];
  let cluster = first;
  do {
    if (cluster < layout.firstCluster || cluster >= taken.length) return 'broken';
    if (taken[cluster] === 1) return 'shared';
    taken[cluster] = 1;
    chain.push(cluster);
    cluster = entries.getUint32(cluster * layout.entrySize, true) & layout.entryMask;
  } while (cluster < layout.endOfChain);
  return chain;
}

function readClusters(read: ReadBytes, geometry: FatGeometry, chain: readonly number[]): Uint8Array {
  const { clustersOffset, clusterBytes } = geometry;
  return Buffer.concat(
    chain.map((cluster) =>
      read(clustersOffset + (cluster - layout.firstCluster) * clusterBytes, clusterBytes),
    ),
  );
}

/** Reads past an unused entry, as Linux does, although such an entry should mark the end of a directory. */
function decodeDirectory(directory: string, bytes: Uint8Array): readonly Entry[] {
  const { attribute, nameMark } = layout;
  const entries: Entry[] = [];
  let longName = '';
  for (let at = 0; at < bytes.length; at += layout.directoryEntrySize) {
    const entry = decodeRecord(layout.directoryEntry, bytes, at);
    const isFree = entry.name[0] === nameMark.unused || entry.name[0] === nameMark.deleted;
    if (!isFree && entry.attributes === attribute.longName) {
      longName = decodeLongName(bytes, at) + longName;
      continue;
    }
    if (!isFree && entry.name[0] !== nameMark.dot && (entry.attributes & attribute.volumeLabel) === 0) {
      const name = longName === '' ? decodeShortName(entry.name, entry.extension) : longName;
      entries.push({
        path: directory === '' ? name : `${directory}/${name}`,
        isDirectory: (entry.attributes & attribute.directory) !== 0,
        firstCluster: entry.clusterHigh * 0x10000 + entry.clusterLow,
      });
    }
    longName = '';
  }
  return entries;
}

function decodeLongName(bytes: Uint8Array, offset: number): string {
  const { first, second, third } = decodeRecord(layout.longNameEntry, bytes, offset);
  return Buffer.concat([first, second, third]).toString('utf16le').replace(/\0.*$/s, '');
}

function decodeShortName(...parts: readonly Uint8Array[]): string {
  const texts = parts.map((part) => Buffer.from(part).toString('latin1').trimEnd());
  return texts.filter((text) => text !== '').join('.');
}
