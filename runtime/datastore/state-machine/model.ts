/** etcd v3's data model as plain data: keys and their versions, transactions, leases, changes. */

export interface KeyValue {
  readonly key: Uint8Array;
  /** Empty if only keys were requested. */
  readonly value: Uint8Array;
  readonly createRevision: number;
  readonly modifyRevision: number;
  /** 1 when the key is created. Increases by one with every change. */
  readonly version: number;
  /** The id of the lease, or 0. */
  readonly lease: number;
}

/** A single key, or with `end` all keys from `key` up to, but not including, `end`. */
export interface KeyRange {
  readonly key: Uint8Array;
  readonly end?: Uint8Array | undefined;
}

export type SortTarget = 'key' | 'version' | 'createRevision' | 'modifyRevision' | 'value';

export interface RangeQuery extends KeyRange {
  /** 0 or absent: no limit. */
  readonly limit?: number | undefined;
  /** 0 or absent: the newest revision. */
  readonly revision?: number | undefined;
  /** Default: by key, ascending. */
  readonly sort?: { readonly by: SortTarget; readonly descending: boolean } | undefined;
  readonly keysOnly?: boolean | undefined;
  /** Return no items, only `count`. */
  readonly countOnly?: boolean | undefined;
  /** Limits for revisions, inclusive. 0 or absent: no limit. */
  readonly leastModifyRevision?: number | undefined;
  readonly mostModifyRevision?: number | undefined;
  readonly leastCreateRevision?: number | undefined;
  readonly mostCreateRevision?: number | undefined;
}

export type ComparisonTarget = 'version' | 'createRevision' | 'modifyRevision' | 'lease' | 'value';
export type Relation = 'equal' | 'notEqual' | 'greater' | 'less';

/**
 * A comparison of a range is true if it is true for every key in the range. For an absent key, every number
 * is 0 and there is no value.
 */
export type Comparison = KeyRange & {
  /** Default: `equal`. */
  readonly relation?: Relation | undefined;
} & (
    | { readonly target: Exclude<ComparisonTarget, 'value'>; readonly is: number }
    | { readonly target: 'value'; readonly is: Uint8Array }
  );

export interface PutOperation {
  readonly operation: 'put';
  readonly key: Uint8Array;
  readonly value: Uint8Array;
  /** Attaches the key to a lease, which must exist. 0 or absent: no lease. */
  readonly lease?: number | undefined;
  /** Return the previous version of the key. */
  readonly previous?: boolean | undefined;
  /** Keep the current value or the current lease. The key must exist. */
  readonly keepValue?: boolean | undefined;
  readonly keepLease?: boolean | undefined;
}

export interface DeleteOperation extends KeyRange {
  readonly operation: 'delete';
  readonly previous?: boolean | undefined;
}

export interface RangeOperation extends RangeQuery {
  readonly operation: 'range';
}

export interface NestedTransaction {
  readonly operation: 'transaction';
  readonly compare: readonly Comparison[];
  readonly success: readonly Operation[];
  readonly failure: readonly Operation[];
}

export type Operation = PutOperation | DeleteOperation | RangeOperation | NestedTransaction;

export type OperationResult =
  | { readonly operation: 'put'; readonly previous: KeyValue | null }
  | { readonly operation: 'delete'; readonly deleted: number; readonly previous: readonly KeyValue[] }
  | {
      readonly operation: 'range';
      readonly items: readonly KeyValue[];
      readonly more: boolean;
      readonly count: number;
    }
  | {
      readonly operation: 'transaction';
      readonly succeeded: boolean;
      readonly results: readonly OperationResult[];
    };

/** One change of one key. A deletion has an empty value, version 0 and creation revision 0. */
export interface Change extends KeyValue {
  readonly type: 'put' | 'delete';
  /** The previous version, if it was requested. Null if there was none or it is compacted. */
  readonly previous?: KeyValue | null;
}

/** @param previous undefined if the previous version was not requested */
export function changeOf(type: Change['type'], item: KeyValue, previous?: KeyValue | null): Change {
  // The fields are named one by one, because spreading an object takes several times as long.
  const { key, value, createRevision, modifyRevision, version, lease } = item;
  if (previous === undefined) return { type, key, value, createRevision, modifyRevision, version, lease };
  return { type, key, value, createRevision, modifyRevision, version, lease, previous };
}

/** The value of a deleted key. */
export const noBytes = new Uint8Array();

export const maxKeyBytes = 4096;
/** Maximum total size of the keys and values of one request, as in etcd. */
export const maxRequestBytes = 1536 * 1024;
export const maxOperations = 128;

/** The smallest key greater than `key`. */
export function after(key: Uint8Array): Uint8Array {
  const next = new Uint8Array(key.length + 1);
  next.set(key);
  return next;
}

/** The end of the range of all keys that start with `prefix`. An empty prefix means all keys. */
export function prefixEnd(prefix: Uint8Array): Uint8Array {
  const end = Uint8Array.from(prefix);
  for (let index = end.length - 1; index >= 0; index -= 1) {
    const byte = end[index]!;
    if (byte < 0xff) {
      end[index] = byte + 1;
      return end.slice(0, index + 1);
    }
  }
  return everyKeyEnd;
}

/** Greater than every valid key. */
export const everyKeyEnd = new Uint8Array(maxKeyBytes + 1).fill(0xff);

/**
 * Converts a key to a string with one character per byte. Such strings sort like the bytes, and compare much
 * faster.
 */
export function textOfKey(key: Uint8Array): string {
  return Buffer.from(key.buffer, key.byteOffset, key.byteLength).toString('latin1');
}
