/**
 * The cluster's own data has keys that begin with a zero byte. This module hides them from clients of the
 * etcd API: every range, comparison, watch and operation of a client is restricted to keys that do not begin
 * with a zero byte.
 */
import type { Comparison, KeyRange, Operation, RangeQuery } from '../state-machine/model.ts';
import { isOwnKey } from '../state-machine/own-key-cache.ts';
import type { Transaction } from '../store.ts';
import { GrpcError, grpcCode } from './status.ts';

const firstForeignKey = Uint8Array.of(1);

/** The part of a range without the cluster's own keys. Returns an empty range if nothing remains. */
export function hideOwnKeys<T extends KeyRange>(range: T): T {
  if (!isOwnKey(range.key)) return range;
  // If the range contains only the cluster's own keys, the result starts and ends at `firstForeignKey`, so it
  // is empty.
  const end = range.end === undefined || isBefore(range.end, firstForeignKey) ? firstForeignKey : range.end;
  return { ...range, key: firstForeignKey, end };
}

export function isEmptyRange(range: KeyRange): boolean {
  return range.end !== undefined && !isBefore(range.key, range.end);
}

export function hideOwnKeysInTransaction(transaction: Required<Transaction>): Required<Transaction> {
  return {
    compare: transaction.compare.map((comparison) => hideOwnKeys<Comparison>(comparison)),
    success: transaction.success.map(hideOwnKeysInOperation),
    failure: transaction.failure.map(hideOwnKeysInOperation),
  };
}

export function hideOwnKeysInOperation(operation: Operation): Operation {
  switch (operation.operation) {
    case 'put':
      if (isOwnKey(operation.key)) throw ownKeyError();
      return operation;
    case 'delete':
      return hideOwnKeys(operation);
    case 'range':
      return hideOwnKeys<RangeQuery & { readonly operation: 'range' }>(operation);
    case 'transaction':
      return { operation: 'transaction', ...hideOwnKeysInTransaction(operation) };
  }
}

function ownKeyError(): GrpcError {
  return new GrpcError(
    grpcCode.invalidArgument,
    'etcdserver: keys that begin with a zero byte belong to the cluster itself; choose another key',
  );
}

function isBefore(a: Uint8Array, b: Uint8Array): boolean {
  return Buffer.compare(a, b) < 0;
}
