/**
 * The operations on which the embedded store is built. `ReplicatedCore` implements them on the thread of the
 * replica. The operations are few, and their arguments and results are plain data, so that a store on another
 * thread can call them over a message port.
 */

import type { CommandBody, CommandResult } from './state-machine/commands.ts';
import type { Change, KeyRange } from './state-machine/model.ts';
import type { ChangesPage, Page, PageQuery } from './state-machine/reading.ts';
import type { CopyFacts } from './state-storage.ts';
import type { Store } from './store.ts';
import type { ValueHint } from './value-hint.ts';

export interface CorePageQuery extends PageQuery {
  readonly serializable: boolean;
  /** See `ReadOptions`. */
  readonly withoutLeader?: boolean;
  /** Also count the keys in the range. */
  readonly count: boolean;
  /** The page may lack the items that the hint does not want. */
  readonly hint?: ValueHint | undefined;
}

export type CorePage = Page & { readonly count?: number };

export interface LiveChanges {
  /** Changes in order, starting with the revision after `since`. Empty if only the revision is reported. */
  readonly changes: readonly Change[];
  readonly since: number;
  /** `changes` is complete from `since` up to this revision. */
  readonly through: number;
  /**
   * True if changes may be missing between the previous call of the listener and this one. Read them from the
   * history.
   */
  readonly gap: boolean;
}

export interface OpenedSnapshot extends CopyFacts {
  readonly id: number;
}

/** All methods reject only with `StoreError`. */
export interface StoreCore
  extends Pick<Store, 'keepLeaseAlive' | 'lease' | 'leases' | 'status' | 'disarm' | 'defragment' | 'hash'> {
  /**
   * Applies a command only once, however often it is proposed. A refusal is returned as a result, not thrown.
   */
  execute(body: CommandBody): Promise<CommandResult>;
  /** Like `execute`, for a body that is already encoded. */
  executeEncoded(body: Uint8Array): Promise<CommandResult>;
  page(query: CorePageQuery): Promise<CorePage>;
  /** Returns at least the changes of the keys in `range`. Changes of other keys may be left out. */
  changes(from: number, previous: boolean, range?: KeyRange): Promise<ChangesPage>;
  /** The newest revision of the cluster; if serializable, the newest one that this node has. */
  revision(query: Pick<CorePageQuery, 'serializable'>): Promise<number>;
  /**
   * Calls `listener` with the current revision, then with new changes. Returns a function that removes the
   * listener.
   */
  listen(previous: boolean, listener: (live: LiveChanges) => void): () => void;
  /** Makes a copy of the state. Read its pieces with `snapshotPiece`, then call `closeSnapshot`. */
  openSnapshot(): Promise<OpenedSnapshot>;
  snapshotPiece(id: number, offset: number): Promise<Uint8Array>;
  closeSnapshot(id: number): Promise<void>;
}
