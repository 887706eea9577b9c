import t from 'tap';
import type { TokenVerdict } from './token-authenticator.ts';
import { cachedTokens } from './token-cache.ts';

const user = { name: 'a', uid: '', groups: [], extra: {} };

t.test('cachedTokens caches accepted tokens for ten seconds, and does not cache refusals', async (t) => {
  let verdict: TokenVerdict = { kind: 'user', user, audiences: ['api'] };
  let asked = 0;
  const authenticate = cachedTokens(async () => {
    asked += 1;
    return verdict;
  }, Buffer.alloc(32));
  await Promise.all([authenticate('t', ['api'], 0), authenticate('t', ['api'], 0)]);
  t.equal(asked, 1, 'two requests at the same time cause only one lookup');
  verdict = { kind: 'refused', why: 'gone' };
  t.match(await authenticate('t', ['api'], 9_999), { kind: 'user' });
  t.equal(asked, 1);
  t.match(
    await authenticate('t', ['other'], 9_999),
    { kind: 'refused' },
    'a cached result is valid only for the same audiences',
  );
  t.match(await authenticate('t', ['api'], 10_000), { kind: 'refused' });
  t.match(await authenticate('t', ['api'], 10_001), { kind: 'refused' });
  t.equal(asked, 4);
});

t.test('cachedTokens has a size limit, and does not cache a failed lookup', async (t) => {
  let asked = 0;
  const authenticate = cachedTokens(async (token) => {
    asked += 1;
    if (token === 'bad') throw new Error('no store');
    return { kind: 'user', user, audiences: [] };
  }, Buffer.alloc(32));
  for (let number = 0; number < 4_097; number += 1) await authenticate(String(number), [], 0);
  await authenticate('4096', [], 0);
  t.equal(asked, 4_097, 'the newest token is in the cache');
  await authenticate('0', [], 0);
  t.equal(asked, 4_098, 'the oldest token has been dropped');
  await t.rejects(authenticate('bad', [], 0));
  await t.rejects(authenticate('bad', [], 0));
  t.equal(asked, 4_100);
});
