/**
 * Writes a copy of the store in etcd's own file format, for `etcdctl snapshot save`, so that any etcd can be
 * restored from it. The copy has the current value of each key that clients of the etcd API can see, but not
 * the cluster's own keys. (etcd: server/mvcc/kvstore.go)
 */
import { everyKeyEnd, type KeyValue } from '../state-machine/model.ts';
import { type Store, StoreError } from '../store.ts';
import {
  type Child,
  type Entry,
  encodeBranches,
  encodeBucket,
  encodeHead,
  encodeLeaf,
  type Leaf,
  pageBytes,
  planLeaves,
} from './bolt-pages.ts';
import { keyValueFrom } from './from-model.ts';
import { codec } from './messages.ts';

const firstKey = Uint8Array.of(1);
const keysInAPage = 256;
/** How many values are read at a time while the file is written. */
const valuesAtOnce = 64;
const revisionBytes = 17;
const keyValues = codec('KeyValue');

interface Found {
  readonly key: Uint8Array;
  readonly revision: number;
  readonly valueBytes: number;
}

/**
 * @param onPiece receives the pieces in order. It is called again only after its last promise has resolved.
 */
export async function writeEtcdSnapshot(
  store: Store,
  onPiece: (piece: Uint8Array, remainingBytes: number) => Promise<void>,
): Promise<void> {
  const { revision, found } = await listKeys(store);
  const { raftTerm } = await store.status();
  const buckets = await smallBuckets(store, raftTerm);
  const keys = [...found.map(({ valueBytes }) => ({ keyBytes: revisionBytes, valueBytes })), endMark];
  const leaves = planLeaves(keys);
  // After the file's head, the pages are in this order: the root page (with the bucket names), the small
  // buckets, the leaf pages of the keys, and the branch pages of the keys.
  const rootId = 3;
  let nextId = rootId + 1;
  const small = buckets.map(({ name, entries }) => {
    const id = nextId;
    const page = encodeLeaf(id, entries);
    nextId += page.length / pageBytes;
    return { name, id, page };
  });
  const names = revisionKeys(found, revision);
  const children: Child[] = leaves.map(({ first, size }) => {
    const id = nextId;
    nextId += size;
    return { key: names[first] as Uint8Array, id };
  });
  const branches = encodeBranches(children, nextId);
  const pageCount = nextId + branches.length;
  const keysRoot = branches.length === 0 ? (children[0] as Child).id : pageCount - 1;
  const heads = [...small, { name: 'key', id: keysRoot }]
    .sort((a, b) => (a.name < b.name ? -1 : 1))
    .map(({ name, id }) => ({ key: Buffer.from(name), value: encodeBucket(id) }));

  let remaining = pageCount * pageBytes;
  const send = async (piece: Uint8Array): Promise<void> => {
    remaining -= piece.length;
    await onPiece(piece, remaining);
  };
  await send(encodeHead(rootId, pageCount));
  await send(encodeLeaf(rootId, heads, true));
  for (const { page } of small) await send(page);
  for (const [index, leaf] of leaves.entries()) {
    const entries = await readLeaf(store, leaf, { found, names, revision });
    const page = encodeLeaf((children[index] as Child).id, entries);
    if (page.length !== leaf.size * pageBytes)
      throw new StoreError('unavailable', 'a value has changed: try again');
    await send(page);
  }
  for (const page of branches) await send(page);
}

/** Lists every key with the size of its stored value, in order of revision. */
async function listKeys(
  store: Store,
): Promise<{ readonly revision: number; readonly found: readonly Found[] }> {
  const found: Found[] = [];
  let revision = 0;
  for (let key: Uint8Array = firstKey; ;) {
    const page = await store.range({ key, end: everyKeyEnd, revision, limit: keysInAPage });
    if (revision === 0) revision = page.revision;
    for (const item of page.items) {
      const valueBytes = encodeValue(item).length;
      found.push({ key: item.key, revision: item.modifyRevision, valueBytes });
    }
    const last = page.items.at(-1);
    if (!page.more || last === undefined) break;
    key = Buffer.concat([last.key, Uint8Array.of(0)]);
  }
  return { revision, found: found.sort((a, b) => a.revision - b.revision) };
}

function encodeValue(item: KeyValue): Uint8Array {
  return keyValues.encode(keyValueFrom(item));
}

/**
 * The sizes of a dummy entry at the end of the file, which deletes a key that never existed. This entry has
 * the newest revision, so that the restored store continues from that revision.
 */
const endMark = { keyBytes: revisionBytes + 1, valueBytes: 0 };

/**
 * Returns the keys under which the file stores the entries. Each key consists of the revision, `_`, and the
 * entry's position in that revision. Both numbers have 8 bytes, most significant first. The last key belongs
 * to `endMark`; the `t` at its end marks a deletion.
 */
function revisionKeys(found: readonly Found[], newest: number): readonly Uint8Array[] {
  let position = 0;
  const names = found.map(({ revision }, index) => {
    position = index > 0 && found[index - 1]?.revision === revision ? position + 1 : 0;
    return revisionKey(revision, position);
  });
  return [...names, Buffer.concat([revisionKey(newest, position + 1), Buffer.from('t')])];
}

function revisionKey(revision: number, position: number): Buffer {
  const key = Buffer.alloc(revisionBytes);
  key.writeBigUInt64BE(BigInt(revision));
  key.write('_', 8);
  key.writeBigUInt64BE(BigInt(position), 9);
  return key;
}

interface Keys {
  readonly found: readonly Found[];
  readonly names: readonly Uint8Array[];
  readonly revision: number;
}

async function readLeaf(store: Store, { first, count }: Leaf, keys: Keys): Promise<readonly Entry[]> {
  const entries: Entry[] = [];
  for (let at = first; at < first + count; at += valuesAtOnce) {
    const some = keys.found.slice(at, Math.min(at + valuesAtOnce, first + count));
    const values = await Promise.all(
      some.map(async ({ key }) => {
        const { items } = await store.range({ key, revision: keys.revision }, { serializable: true });
        if (items[0] === undefined) throw new StoreError('unavailable', 'a key is gone: try again');
        return encodeValue(items[0]);
      }),
    );
    entries.push(...values.map((value, index) => ({ key: keys.names[at + index] as Uint8Array, value })));
  }
  if (first + count > keys.found.length)
    entries.push({ key: keys.names.at(-1) as Uint8Array, value: new Uint8Array() });
  return entries;
}

interface SmallBucket {
  readonly name: string;
  readonly entries: readonly Entry[];
}

async function smallBuckets(store: Store, term: number): Promise<readonly SmallBucket[]> {
  const leases: Entry[] = [];
  for (const id of await store.leases()) {
    const { grantedSeconds } = await store.lease(id, false);
    // etcd stores leases as leasepb.Lease messages.
    const value = codec('StoredLease').encode({ id, ttl: grantedSeconds });
    if (grantedSeconds > 0) leases.push({ key: bigEndian(id), value });
  }
  const empty = ['alarm', 'auth', 'authRoles', 'authUsers', 'members', 'members_removed'];
  return [
    ...empty.map((name) => ({ name, entries: [] })),
    { name: 'cluster', entries: [{ key: Buffer.from('clusterVersion'), value: Buffer.from('3.5.0') }] },
    { name: 'lease', entries: leases.sort((a, b) => Buffer.compare(a.key, b.key)) },
    {
      name: 'meta',
      entries: [
        { key: Buffer.from('consistent_index'), value: bigEndian(1) },
        { key: Buffer.from('term'), value: bigEndian(term) },
      ],
    },
  ];
}

function bigEndian(number: number): Buffer {
  const bytes = Buffer.alloc(8);
  bytes.writeBigUInt64BE(BigInt(number));
  return bytes;
}
