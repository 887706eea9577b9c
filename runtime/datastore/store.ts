/**
 * The interface of the datastore, with the model and terms of etcd v3. There are two implementations: the
 * embedded, replicated store and an external etcd. The tests in `testing/store-suite.ts` check both against
 * this contract.
 */
import type { StoreActivity } from './activity.ts';
import type {
  Change,
  Comparison,
  KeyRange,
  KeyValue,
  Operation,
  OperationResult,
  RangeQuery,
} from './state-machine/model.ts';
import type { ValueHint } from './value-hint.ts';

export type StoreErrorCode =
  /** The request is invalid in any state of the store: do not repeat it. */
  | 'invalid'
  /** The request exceeds the size limit. */
  | 'tooLarge'
  /** `keepValue` or `keepLease` was given for a key that does not exist. */
  | 'keyNotFound'
  /** The revision is compacted; `revision` is the oldest that can still be read. */
  | 'compacted'
  /** The revision does not exist yet; `revision` is the newest. */
  | 'future'
  | 'leaseNotFound'
  | 'leaseExists'
  /** The space limit is reached: compact or delete keys. See `StoreStatus.alarms`. */
  | 'noSpace'
  /**
   * There is no leader, no quorum, or no response in time. `OutcomeUnknownError` has this code too: its write
   * may have been carried out.
   */
  | 'unavailable'
  /** The node is not the leader. Used only between nodes. */
  | 'notLeader';

/** A request that the store could not serve. The message gives the reason and, if possible, what to do. */
export class StoreError extends Error {
  override readonly name = 'StoreError';
  readonly code: StoreErrorCode;
  readonly revision: number | undefined;

  constructor(code: StoreErrorCode, message: string, revision?: number) {
    super(message);
    this.code = code;
    this.revision = revision;
  }
}

/** Runs `success` if all comparisons are true, else `failure`. All changes have the same revision. */
export interface Transaction {
  readonly compare?: readonly Comparison[];
  readonly success: readonly Operation[];
  readonly failure?: readonly Operation[];
}

export interface TransactionResult {
  /**
   * The store's newest revision after the transaction. A transaction that changes nothing does not create a
   * revision.
   */
  readonly revision: number;
  readonly succeeded: boolean;
  readonly results: readonly OperationResult[];
}

export interface RangeResult {
  /** The store's newest revision, even if an older one was read. */
  readonly revision: number;
  readonly items: readonly KeyValue[];
  readonly more: boolean;
  /** Number of keys in the range, regardless of the limit. */
  readonly count: number;
}

export interface ReadOptions {
  /**
   * Read this node's data without asking the leader. The data may be outdated. Default: false (linearizable).
   */
  readonly serializable?: boolean;
  /**
   * For a serializable read: a replica also answers while it knows no leader, so the data can be of any age.
   * An external etcd always does this.
   */
  readonly withoutLeader?: boolean;
  /**
   * For a serializable read whose result a later transaction verifies. The store may answer from a cache,
   * which can be older than the result of an earlier read.
   */
  readonly isGuess?: boolean;
  /**
   * The store may leave out items that the hint does not want. `limit` then counts the other items. Without a
   * limit, `count` may be too low.
   */
  readonly hint?: ValueHint | undefined;
}

export interface WatchRequest extends KeyRange {
  /** The first revision to report; 0 for new changes only. */
  readonly startRevision: number;
  /** Report the previous version with each change, if it is still available. */
  readonly previous?: boolean;
}

export interface WatchBatch {
  /** Sorted by revision; within a revision, in the order in which the transaction made them. Never empty. */
  readonly changes: readonly Change[];
  /** All changes up to this revision are delivered with this batch or were delivered before. */
  readonly revision: number;
}

export interface WatchHandlers {
  /**
   * Called exactly once: when the watch is established, before the first batch. `revision` is the store's
   * newest revision at that time. `through` can be called at any time. It returns the revision up to which
   * all changes in the range were delivered. This revision increases even if nothing changes in the range.
   */
  readonly onStarted: (revision: number, through: () => number) => void;
  /**
   * Called with whole revisions, in order, without gaps or duplicates. If it returns a promise, the next
   * batch waits for this promise (back-pressure).
   */
  readonly onBatch: (batch: WatchBatch) => void | Promise<void>;
}

export interface LeaseInfo {
  readonly id: number;
  readonly grantedSeconds: number;
  /** Seconds until the lease expires if it is not kept alive; -1 if it does not exist. */
  readonly remainingSeconds: number;
  /** Sorted. Empty unless the keys were requested. */
  readonly keys: readonly Uint8Array[];
}

export type Alarm = 'noSpace' | 'corrupt';

export interface StoreMember {
  /** 16 hexadecimal digits. */
  readonly id: string;
  readonly name: string;
  /** `host:port` of the peer port. */
  readonly address: string;
  readonly learner: boolean;
}

export interface StoreStatus {
  readonly clusterId: string;
  readonly memberId: string;
  readonly version: string;
  /** The leader's member id, or null if none is known. */
  readonly leader: string | null;
  readonly raftTerm: number;
  readonly raftIndex: number;
  readonly appliedIndex: number;
  readonly revision: number;
  /** Size of the database file in bytes, and how much of it is in use. */
  readonly sizeBytes: number;
  readonly sizeInUseBytes: number;
  readonly learner: boolean;
  readonly alarms: readonly { readonly member: string; readonly alarm: Alarm }[];
  readonly members: readonly StoreMember[];
  /** Missing for an external etcd. */
  readonly activity?: StoreActivity;
}

export interface StoreHash {
  readonly hash: number;
  /** The revision up to which the checksum was calculated. */
  readonly revision: number;
  readonly compactedRevision: number;
}

/** All methods reject only with `StoreError`, or with the error of a callback that failed. */
export interface Store {
  range(query: RangeQuery, options?: ReadOptions): Promise<RangeResult>;
  /**
   * Applies the transaction at most once. Rejects with `OutcomeUnknownError` if it is unknown whether the
   * transaction was applied.
   */
  transact(transaction: Transaction): Promise<TransactionResult>;
  /** Removes history that is not needed for reads at `revision` or later. */
  compact(revision: number): Promise<{ readonly revision: number }>;
  /**
   * Resolves when `signal` aborts. Rejects if the watch cannot continue. If the error's code is 'compacted',
   * its `revision` is the oldest one that is kept.
   */
  watch(request: WatchRequest, handlers: WatchHandlers, signal: AbortSignal): Promise<void>;

  /**
   * With `id` 0, the store chooses the id. Rejects with 'leaseExists' if the id is in use. Seconds: 1 to
   * 9,000,000,000.
   */
  grantLease(id: number, seconds: number): Promise<{ readonly id: number; readonly seconds: number }>;
  /** Deletes the lease and the keys attached to it. */
  revokeLease(id: number): Promise<{ readonly revision: number }>;
  /** Renews the lease for its full TTL, and resolves with the TTL in seconds. */
  keepLeaseAlive(id: number): Promise<number>;
  lease(id: number, withKeys: boolean): Promise<LeaseInfo>;
  /** Ids of all leases, sorted. */
  leases(): Promise<readonly number[]>;

  status(): Promise<StoreStatus>;
  /** Ends an alarm. The store raises it again if its cause persists. */
  disarm(alarm: Alarm): Promise<void>;
  /** Returns unused space to the file system, on this node. */
  defragment(): Promise<void>;
  /**
   * A checksum of all keys and versions up to `revision` (0 means the newest). It is the same on every
   * replica.
   */
  hash(revision: number): Promise<StoreHash>;
  /**
   * Passes a consistent copy of the whole store to `onPiece`, piece by piece and in order. The format depends
   * on the implementation.
   */
  snapshot(onPiece: (piece: Uint8Array, remainingBytes: number) => Promise<void>): Promise<void>;
  close(): Promise<void>;
}
