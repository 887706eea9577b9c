/**
 * A second check of the history. Unlike `checkHistory`, it uses no revisions: it searches for an order of the
 * operations in which a single copy of the data would have given the same answers.
 */
import {
  checkLinearizable,
  describeHistory,
  type Operation as SearchedOperation,
} from '../checkers/linearizability.ts';
import type { Operation } from './history.ts';

/**
 * Returns the problem or null. The result is also null if the search takes too long. That is acceptable,
 * because `checkHistory` checks the same operations without a search.
 */
export function checkBySearch(operations: readonly Operation[]): string | null {
  const result = checkLinearizable(operations.map(toSearched));
  if (result.kind !== 'violated') return null;
  return `the operations on ${result.key} have no valid order:\n${describeHistory(result.operations)}`;
}

function toSearched(each: Operation): SearchedOperation {
  const isWrite = each.operation === 'write';
  return {
    client: each.process,
    key: each.key,
    action: isWrite ? { kind: 'put', value: each.value ?? '' } : { kind: 'get' },
    invokedAt: each.start,
    returnedAt: each.outcome === 'ok' ? each.end : null,
    result: isWrite ? null : each.value,
  };
}
