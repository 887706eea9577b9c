/**
 * A `Store` on an external etcd cluster, for users who already run etcd or have outgrown the embedded store.
 * Unlike the embedded store, this store never repeats a write whose response was lost. The write rejects with
 * `OutcomeUnknownError` instead.
 */
import type { StoreDependencies } from '../clock.ts';
import type { RangeQuery } from '../state-machine/model.ts';
import { type Store, StoreError } from '../store.ts';
import { EtcdClient, type EtcdClientOptions, method } from './etcd-client.ts';
import { etcdLeases } from './etcd-leases.ts';
import { etcdMaintenance } from './etcd-maintenance.ts';
import { watchEtcd } from './etcd-watch.ts';
import { rangeFrom, transactionFrom } from './from-model.ts';
import { checkRequest } from './limits.ts';
import { toNumber } from './numbers.ts';
import { keyValueTo, resultTo } from './to-model.ts';

export interface EtcdStoreOptions extends Omit<EtcdClientOptions, 'clock'> {
  readonly dependencies: StoreDependencies;
}

const rangeMethod = method('KV/Range', 'RangeRequest', 'RangeResponse');
const transactionMethod = method('KV/Txn', 'TxnRequest', 'TxnResponse');
const compactMethod = method('KV/Compact', 'CompactionRequest', 'HeaderResponse');
/** Used to find out the store's revision, which is part of every response. The key does not matter. */
const probe: RangeQuery = { key: Uint8Array.of(1), countOnly: true };

export function openEtcdStore({ dependencies: { clock, random }, ...connection }: EtcdStoreOptions): Store {
  const client = new EtcdClient({ ...connection, clock });
  const maintenance = etcdMaintenance(client);
  /** Aborted when the store closes. This ends every watch. */
  const closing = new AbortController();
  const store: Store = {
    ...etcdLeases(client, random),
    ...maintenance,
    hash: (revision) => explained(store, maintenance.hash(revision)),

    async range(query, options = {}) {
      checkRequest.range(query);
      const request = rangeFrom(query, options.serializable === true);
      const answer = await explained(store, client.call(rangeMethod, request, true));
      return {
        revision: toNumber(answer.header!.revision),
        items: answer.kvs.map(keyValueTo),
        more: answer.more,
        count: toNumber(answer.count),
      };
    },

    async transact(transaction) {
      checkRequest.transaction(transaction);
      const operations = [...transaction.success, ...(transaction.failure ?? [])];
      const onlyReads = operations.every((operation) => operation.operation === 'range');
      const answer = await explained(
        store,
        client.call(transactionMethod, transactionFrom(transaction), onlyReads),
      );
      return {
        revision: toNumber(answer.header!.revision),
        succeeded: answer.succeeded,
        results: answer.responses.map(resultTo),
      };
    },

    async compact(revision) {
      checkRequest.revision(revision);
      const answer = await explained(store, client.call(compactMethod, { revision, physical: true }, false));
      return { revision: toNumber(answer.header!.revision) };
    },

    watch(request, handlers, signal) {
      const either = AbortSignal.any([signal, closing.signal]);
      return Promise.resolve()
        .then(() => checkRequest.watch(request))
        .then(() => watchEtcd(client, clock, request, handlers, either));
    },

    async close() {
      closing.abort();
      client.close();
    },
  };
  return store;
}

/**
 * etcd's errors do not say which revisions are valid. After such an error, this function asks for the
 * oldest or the newest valid revision, and adds it to the error.
 */
async function explained<T>(store: Store, call: Promise<T>): Promise<T> {
  try {
    return await call;
  } catch (error) {
    if (!(error instanceof StoreError)) throw error;
    if (error.code === 'compacted') throw await compactedError(store);
    if (error.code === 'future') {
      const { revision } = await store.range(probe);
      throw new StoreError('future', `the revision is in the future; the newest is ${revision}`, revision);
    }
    throw error;
  }
}

/**
 * Finds the oldest revision that etcd still has, by asking for a watch from the first revision. etcd
 * refuses the watch, and the refusal contains the oldest revision.
 */
async function compactedError(store: Store): Promise<StoreError> {
  const enough = new AbortController();
  const handlers = { onStarted: () => {}, onBatch: () => enough.abort() };
  try {
    await store.watch({ key: probe.key, startRevision: 1 }, handlers, enough.signal);
  } catch (error) {
    if (error instanceof StoreError) return error;
  }
  return new StoreError('compacted', 'the revision is compacted');
}
