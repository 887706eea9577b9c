/**
 * A `Store` on an external etcd cluster, for users who already run etcd or have outgrown the embedded store.
 * Unlike the embedded store, this store never repeats a write whose response was lost. The write rejects with
 * `OutcomeUnknownError` instead.
 */
import type { StoreDependencies } from '../clock.ts';
import type { RangeQuery } from '../state-machine/model.ts';
import {
  type Alarm,
  type LeaseInfo,
  type RangeResult,
  type ReadOptions,
  type Store,
  StoreError,
  type StoreStatus,
  type Transaction,
  type TransactionResult,
  type WatchHandlers,
  type WatchRequest,
} from '../store.ts';
import { EtcdClient, type EtcdTlsFiles, method } from './etcd-client.ts';
import { EtcdLeases } from './etcd-leases.ts';
import { EtcdMaintenance } from './etcd-maintenance.ts';
import { watchEtcd } from './etcd-watch.ts';
import { rangeFrom, transactionFrom } from './from-model.ts';
import { checkRequest } from './limits.ts';
import { toNumber } from './numbers.ts';
import { keyValueTo, resultTo } from './to-model.ts';

export interface EtcdStoreOptions {
  readonly endpoints: readonly string[];
  readonly tls?: EtcdTlsFiles | undefined;
  readonly dependencies: StoreDependencies;
  readonly limitMilliseconds?: number;
}

const rangeMethod = method('KV/Range', 'RangeRequest', 'RangeResponse');
const transactionMethod = method('KV/Txn', 'TxnRequest', 'TxnResponse');
const compactMethod = method('KV/Compact', 'CompactionRequest', 'HeaderResponse');
/** Used to find out the store's revision, which is part of every response. The key does not matter. */
const probe: RangeQuery = { key: Uint8Array.of(1), countOnly: true };

export class EtcdStore implements Store {
  readonly #client: EtcdClient;
  readonly #leases: EtcdLeases;
  readonly #maintenance: EtcdMaintenance;
  readonly #dependencies: StoreDependencies;
  /** Aborted when the store closes. This ends every watch. */
  readonly #closing = new AbortController();

  constructor(options: EtcdStoreOptions) {
    this.#dependencies = options.dependencies;
    this.#client = new EtcdClient({
      endpoints: options.endpoints,
      tls: options.tls,
      clock: options.dependencies.clock,
      ...(options.limitMilliseconds === undefined ? {} : { limitMilliseconds: options.limitMilliseconds }),
    });
    this.#leases = new EtcdLeases(this.#client, options.dependencies.random);
    this.#maintenance = new EtcdMaintenance(this.#client);
  }

  async range(query: RangeQuery, options: ReadOptions = {}): Promise<RangeResult> {
    checkRequest.range(query);
    const request = rangeFrom(query, options.serializable === true);
    const answer = await this.#explained(this.#client.call(rangeMethod, request, true));
    return {
      revision: toNumber(answer.header!.revision),
      items: answer.kvs.map(keyValueTo),
      more: answer.more,
      count: toNumber(answer.count),
    };
  }

  async transact(transaction: Transaction): Promise<TransactionResult> {
    checkRequest.transaction(transaction);
    const operations = [...transaction.success, ...(transaction.failure ?? [])];
    const onlyReads = operations.every((operation) => operation.operation === 'range');
    const answer = await this.#explained(
      this.#client.call(transactionMethod, transactionFrom(transaction), onlyReads),
    );
    return {
      revision: toNumber(answer.header!.revision),
      succeeded: answer.succeeded,
      results: answer.responses.map(resultTo),
    };
  }

  async compact(revision: number): Promise<{ readonly revision: number }> {
    checkRequest.revision(revision);
    const answer = await this.#explained(
      this.#client.call(compactMethod, { revision, physical: true }, false),
    );
    return { revision: toNumber(answer.header!.revision) };
  }

  watch(request: WatchRequest, handlers: WatchHandlers, signal: AbortSignal): Promise<void> {
    const either = AbortSignal.any([signal, this.#closing.signal]);
    return Promise.resolve()
      .then(() => checkRequest.watch(request))
      .then(() => watchEtcd(this.#client, this.#dependencies.clock, request, handlers, either));
  }

  grantLease(id: number, seconds: number): Promise<{ readonly id: number; readonly seconds: number }> {
    return this.#leases.grant(id, seconds);
  }

  revokeLease(id: number): Promise<{ readonly revision: number }> {
    return this.#leases.revoke(id);
  }

  keepLeaseAlive(id: number): Promise<number> {
    return this.#leases.keepAlive(id);
  }

  lease(id: number, withKeys: boolean): Promise<LeaseInfo> {
    return this.#leases.info(id, withKeys);
  }

  leases(): Promise<readonly number[]> {
    return this.#leases.list();
  }

  status(): Promise<StoreStatus> {
    return this.#maintenance.status();
  }

  disarm(alarm: Alarm): Promise<void> {
    return this.#maintenance.disarm(alarm);
  }

  defragment(): Promise<void> {
    return this.#maintenance.defragment();
  }

  hash(revision: number): ReturnType<Store['hash']> {
    return this.#explained(this.#maintenance.hash(revision));
  }

  snapshot(onPiece: (piece: Uint8Array, remainingBytes: number) => Promise<void>): Promise<void> {
    return this.#maintenance.snapshot(onPiece);
  }

  async close(): Promise<void> {
    this.#closing.abort();
    this.#client.close();
  }

  /**
   * etcd's errors do not say which revisions are valid. After such an error, this function asks for the
   * oldest or the newest valid revision, and adds it to the error.
   */
  async #explained<T>(call: Promise<T>): Promise<T> {
    try {
      return await call;
    } catch (error) {
      if (!(error instanceof StoreError)) throw error;
      if (error.code === 'compacted') throw await this.#compactedError();
      if (error.code === 'future') {
        const { revision } = await this.range(probe);
        throw new StoreError('future', `the revision is in the future; the newest is ${revision}`, revision);
      }
      throw error;
    }
  }

  /**
   * Finds the oldest revision that etcd still has, by asking for a watch from the first revision. etcd
   * refuses the watch, and the refusal contains the oldest revision.
   */
  async #compactedError(): Promise<StoreError> {
    const enough = new AbortController();
    const handlers = { onStarted: () => {}, onBatch: () => enough.abort() };
    try {
      await this.watch({ key: probe.key, startRevision: 1 }, handlers, enough.signal);
    } catch (error) {
      if (error instanceof StoreError) return error;
    }
    return new StoreError('compacted', 'the revision is compacted');
  }
}
