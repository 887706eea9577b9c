import t from 'tap';
import type { NodeId } from '../raft/types.ts';
import { StoreService, type StoreServiceParts } from './store-service.ts';

t.test('store.page accepts the fields that the released versions send', async (t) => {
  const local = { page: async (query: unknown) => query };
  const service = new StoreService({ local } as StoreServiceParts);
  const query = { key: Uint8Array.of(1), end: Uint8Array.of(2), revision: 0, keysOnly: false, count: false };
  const answer = await service.serve('store.page', { ...query, mostItems: 7 }, 'a' as NodeId);
  t.strictSame(answer, { ...query, maxItems: 7, serializable: false });
});
