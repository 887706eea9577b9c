/**
 * Writes the file format of bbolt, the database of etcd: pages of 4 KiB that form one tree for each bucket.
 * Numbers are little-endian. This module cannot read the format. (go.etcd.io/bbolt: page.go, bucket.go,
 * db.go) Pure.
 */

export const pageBytes = 4096;
const headerBytes = 16;
const elementBytes = 16;

const flags = { branch: 0x01, leaf: 0x02, meta: 0x04, freelist: 0x10 } as const;
const bucketFlag = 0x01;

export interface Sized {
  readonly keyBytes: number;
  readonly valueBytes: number;
}

export interface Entry {
  readonly key: Uint8Array;
  readonly value: Uint8Array;
}

export interface Leaf {
  /** Index of the leaf's first entry. */
  readonly first: number;
  readonly count: number;
  /** Size in pages. */
  readonly size: number;
}

/**
 * Divides entries into leaves, in order. A leaf ends before the entry that would no longer fit on its page.
 * An entry that is larger than a page gets a leaf of several pages. Without entries, there is one empty leaf.
 */
export function planLeaves(entries: readonly Sized[]): readonly Leaf[] {
  const leaves: Leaf[] = [];
  let first = 0;
  let bytes = headerBytes;
  const close = (end: number): void => {
    leaves.push({ first, count: end - first, size: Math.ceil(bytes / pageBytes) });
    first = end;
    bytes = headerBytes;
  };
  for (const [index, { keyBytes, valueBytes }] of entries.entries()) {
    const needed = elementBytes + keyBytes + valueBytes;
    if (index > first && bytes + needed > pageBytes) close(index);
    bytes += needed;
  }
  close(entries.length);
  return leaves;
}

/**
 * Encodes a leaf whose first page has the number `id`.
 * @param isBucket whether the values are bucket headers
 */
export function encodeLeaf(id: number, entries: readonly Entry[], isBucket = false): Buffer {
  return encodePage(id, flags.leaf, entries, (page, at, { key, value }, position) => {
    page.writeUInt32LE(isBucket ? bucketFlag : 0, at);
    page.writeUInt32LE(position, at + 4);
    page.writeUInt32LE(key.length, at + 8);
    page.writeUInt32LE(value.length, at + 12);
  });
}

export interface Child {
  readonly key: Uint8Array;
  readonly id: number;
}

/**
 * Encodes the branch pages above a tree's leaves, level by level. The last page is the root. A tree with only
 * one leaf has no branch pages.
 * @param firstId number of the first branch page
 */
export function encodeBranches(leaves: readonly Child[], firstId: number): readonly Buffer[] {
  const pages: Buffer[] = [];
  let level = leaves;
  while (level.length > 1) {
    const above: Child[] = [];
    for (let at = 0; at < level.length;) {
      let bytes = headerBytes;
      let end = at;
      while (end < level.length) {
        bytes += elementBytes + (level[end] as Child).key.length;
        if (bytes > pageBytes) break;
        end += 1;
      }
      const id = firstId + pages.length;
      pages.push(encodeBranch(id, level.slice(at, end)));
      above.push({ key: (level[at] as Child).key, id });
      at = end;
    }
    level = above;
  }
  return pages;
}

function encodeBranch(id: number, children: readonly Child[]): Buffer {
  const entries = children.map((child) => ({ ...child, value: new Uint8Array() }));
  return encodePage(id, flags.branch, entries, (page, at, child, position) => {
    page.writeUInt32LE(position, at);
    page.writeUInt32LE(child.key.length, at + 4);
    page.writeBigUInt64LE(BigInt(child.id), at + 8);
  });
}

/**
 * @param describe writes the element of an entry; `position` is the offset of its key from the start of the
 * element
 */
function encodePage<Kind extends Entry>(
  id: number,
  kind: number,
  entries: readonly Kind[],
  describe: (page: Buffer, at: number, entry: Kind, position: number) => void,
): Buffer {
  let next = headerBytes + entries.length * elementBytes;
  const bytes = entries.reduce((sum, { key, value }) => sum + key.length + value.length, next);
  const page = Buffer.alloc(Math.max(1, Math.ceil(bytes / pageBytes)) * pageBytes);
  writeHeader(page, id, kind, entries.length);
  for (const [index, entry] of entries.entries()) {
    const at = headerBytes + index * elementBytes;
    describe(page, at, entry, next - at);
    page.set(entry.key, next);
    page.set(entry.value, next + entry.key.length);
    next += entry.key.length + entry.value.length;
  }
  return page;
}

function writeHeader(page: Buffer, id: number, kind: number, count: number): void {
  page.writeBigUInt64LE(BigInt(id), 0);
  page.writeUInt16LE(kind, 8);
  page.writeUInt16LE(count, 10);
  page.writeUInt32LE(page.length / pageBytes - 1, 12);
}

/**
 * Encodes a bucket's header, which is stored under the bucket's name. It says where the bucket's tree begins.
 */
export function encodeBucket(rootId: number): Uint8Array {
  const head = Buffer.alloc(16);
  head.writeBigUInt64LE(BigInt(rootId));
  return head;
}

/** The first three pages: two meta pages that describe the file, and an empty list of free pages. */
export function encodeHead(rootId: number, pageCount: number): Buffer {
  const freelistId = 2;
  const metas = [0, 1].map((id) => {
    const page = Buffer.alloc(pageBytes);
    writeHeader(page, id, flags.meta, 0);
    const meta = page.subarray(headerBytes, headerBytes + 64);
    meta.writeUInt32LE(0xed0cdaed, 0);
    meta.writeUInt32LE(2, 4);
    meta.writeUInt32LE(pageBytes, 8);
    meta.writeBigUInt64LE(BigInt(rootId), 16);
    meta.writeBigUInt64LE(BigInt(freelistId), 32);
    meta.writeBigUInt64LE(BigInt(pageCount), 40);
    // The transaction id. Readers use the meta page with the higher id.
    meta.writeBigUInt64LE(BigInt(id), 48);
    meta.writeBigUInt64LE(fnv(meta.subarray(0, 56)), 56);
    return page;
  });
  const freelist = Buffer.alloc(pageBytes);
  writeHeader(freelist, freelistId, flags.freelist, 0);
  return Buffer.concat([...metas, freelist]);
}

/** The 64-bit FNV-1a hash. */
function fnv(bytes: Uint8Array): bigint {
  let hash = 0xcbf29ce484222325n;
  for (const byte of bytes) hash = BigInt.asUintN(64, (hash ^ BigInt(byte)) * 0x100000001b3n);
  return hash;
}
