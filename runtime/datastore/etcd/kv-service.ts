/** etcd's KV service over a store: range, put, delete, transaction, compaction. */
import type { Store } from '../store.ts';
import { keyValueFrom, resultFrom } from './from-model.ts';
import type { HeaderSource } from './header.ts';
import { codec, type Message } from './messages.ts';
import { toNumber } from './numbers.ts';
import { hideOwnKeys, hideOwnKeysInOperation, hideOwnKeysInTransaction } from './own-keys.ts';
import { encodeRangeAnswer, type RangeAnswer } from './range-answer.ts';
import { type Service, unary } from './rpc-methods.ts';
import { etcdText, GrpcError, grpcCode } from './status.ts';
import { deleteTo, putTo, rangeTo, transactionTo } from './to-model.ts';

export function kvService(store: Store, headers: HeaderSource): Service {
  return [
    [
      'KV/Range',
      {
        kind: 'unary',
        names: { request: 'RangeRequest', response: 'RangeResponse' },
        decode: codec('RangeRequest').decode,
        encodeFramed: encodeRangeAnswer,
        async handle(request: Message<'RangeRequest'>): Promise<RangeAnswer> {
          const { revision, ...found } = await store.range(hideOwnKeys(rangeTo(request)), request);
          return { header: headers.header(revision), ...found };
        },
      },
    ],
    unary('KV/Put', 'PutRequest', 'PutResponse', async (request) => {
      const result = await store.transact({ success: [hideOwnKeysInOperation(putTo(request))] });
      const put = result.results[0];
      const previous = put?.operation === 'put' ? put.previous : null;
      return {
        header: headers.header(result.revision),
        prevKv: previous ? keyValueFrom(previous) : null,
      };
    }),
    unary('KV/DeleteRange', 'DeleteRangeRequest', 'DeleteRangeResponse', async (request) => {
      const result = await store.transact({ success: [hideOwnKeysInOperation(deleteTo(request))] });
      const removed = result.results[0];
      const header = headers.header(result.revision);
      if (removed?.operation !== 'delete') return { header };
      return { header, deleted: removed.deleted, prevKvs: removed.previous.map(keyValueFrom) };
    }),
    unary('KV/Txn', 'TxnRequest', 'TxnResponse', async (request) => {
      const result = await store.transact(hideOwnKeysInTransaction(transactionTo(request)));
      return {
        header: headers.header(result.revision),
        succeeded: result.succeeded,
        responses: result.results.map((item) => resultFrom(item, result.revision)),
      };
    }),
    unary('KV/Compact', 'CompactionRequest', 'HeaderResponse', async (request) => {
      const revision = toNumber(request.revision);
      // Refuse a revision below 1 as already compacted. etcd does the same for negative revisions.
      if (revision <= 0) throw new GrpcError(grpcCode.outOfRange, etcdText.compacted);
      return { header: headers.header((await store.compact(revision)).revision) };
    }),
  ];
}
