import t from 'tap';
import { fakeClock } from '../../../testing/fake-clock.ts';
import type { Pod } from '../../api/schemas/generated/types/api-core-v1.ts';
import { ApiError } from '../../api/status.ts';
import type { ApiClient } from '../../client/api-client.ts';
import { expireTokens, PodTokens } from './read-sources.ts';

t.test('PodTokens renews a token before it expires, and at least once a day', async (t) => {
  const clock = fakeClock();
  let count = 0;
  const post = async () => ({ status: { token: `token ${++count}` } });
  const tokens = new PodTokens({ post } as unknown as ApiClient, clock.now);
  const pod: Pod = { metadata: { uid: 'u', name: 'p', namespace: 'd' } };
  t.equal(tokens.renewInMilliseconds('u'), null);
  const short = { path: 'short', expirationSeconds: 1000 };
  t.equal(await tokens.get(pod, short), 'token 1');
  t.equal(tokens.renewInMilliseconds('u'), 800_000);
  await clock.advance(799_000);
  t.equal(await tokens.get(pod, short), 'token 1');
  await clock.advance(1_000);
  t.equal(tokens.renewInMilliseconds('u'), 0);
  t.equal(await tokens.get(pod, short), 'token 2');
  tokens.forget('u');
  await tokens.get(pod, { path: 'long', expirationSeconds: 10_000_000 });
  t.equal(tokens.renewInMilliseconds('u'), 86_400_000);
});

t.test(
  'PodTokens keeps the last token if the service account is missing, and tries again later',
  async (t) => {
    const clock = fakeClock();
    const refuse = () => Promise.reject(new ApiError('NotFound', ''));
    let post: () => Promise<object> = refuse;
    const tokens = new PodTokens({ post: () => post() } as unknown as ApiClient, clock.now);
    const pod: Pod = { metadata: { uid: 'u', name: 'p', namespace: 'd' } };
    const projection = { path: 'token', expirationSeconds: 1000 };
    t.equal(await tokens.get(pod, projection), null);
    t.equal(tokens.renewInMilliseconds('u'), 30_000);
    await clock.advance(30_000);
    post = async () => ({ status: { token: 'first' } });
    t.equal(await tokens.get(pod, projection), 'first');
    post = refuse;
    await clock.advance(800_000);
    t.equal(await tokens.get(pod, projection), 'first');
    const causes = [{ reason: 'NamespaceTerminating', message: '', field: '' }];
    post = () => Promise.reject(new ApiError('Forbidden', '', { causes }));
    await clock.advance(30_000);
    t.equal(await tokens.get(pod, projection), 'first', 'also while the namespace is deleted');
  },
);

t.test('expireTokens renews a token when its key is dropped, or the clock is set', async (t) => {
  const fake = fakeClock();
  let [stepMilliseconds, keys] = [0, ['old']];
  const clock = { ...fake, wallNow: () => fake.wallNow() + stepMilliseconds };
  const header = () => Buffer.from(JSON.stringify({ kid: keys[0] })).toString('base64url');
  const post = async () => ({ status: { token: `${header()}.e30.AA` } });
  const tokens = new PodTokens({ post } as unknown as ApiClient, clock.now);
  const changed: string[] = [];
  const { signal } = new AbortController();
  void expireTokens({ tokens, keyIds: () => keys, onChange: (uid) => changed.push(uid), clock, signal });
  for (const [nextKeys, nextStepMilliseconds, isDue] of [
    [['new', 'old'], 0, false],
    [['new'], 0, true],
    [['new'], 1e7, true],
    [['new'], 0, true],
    [['new'], 500, false],
  ] as const) {
    await tokens.get({ metadata: { uid: 'u' } }, { path: 'token' });
    [stepMilliseconds, keys] = [nextStepMilliseconds, [...nextKeys]];
    await clock.advance(30_000);
    t.same(changed.splice(0), isDue ? ['u'] : []);
    t.equal(tokens.renewInMilliseconds('u') === 0, isDue);
  }
});
