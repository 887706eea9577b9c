import t from 'tap';
import { ApiError } from '../../kubernetes/api/status.ts';
import { evict } from './evict.ts';

const pod = { kind: 'Pod', apiVersion: 'v1', metadata: { name: 'web', namespace: 'shop' } };
const refusing = (error: Error) => ({ post: () => Promise.reject(error) });

t.test('evict says why a pod stays, and names its disruption budget', async (t) => {
  const causes = [{ message: 'The disruption budget web needs 1 healthy pods and has 1 currently' }];
  t.equal(
    await evict(refusing(new ApiError('TooManyRequests', 'Cannot evict pod.', { causes })), pod),
    'The pod shop/web cannot be evicted now: The disruption budget web needs 1 healthy pods and has 1 currently.',
  );
  t.match(await evict(refusing(new ApiError('InternalError', 'It has two budgets.')), pod), /two budgets\.$/);
});

t.test('evict reports nothing for a pod that is evicted or gone', async (t) => {
  t.equal(await evict({ post: async () => pod }, pod), null);
  t.equal(await evict(refusing(new ApiError('NotFound', 'not found')), pod), null);
});
