import t from 'tap';
import { bootstrapTokens } from './bootstrap-token.ts';
import { makeObject, readsOf } from './testing/accounts.ts';
import type { TokenVerdict } from './token-authenticator.ts';

const nowMilliseconds = Date.UTC(2026, 0, 1);
const token = 'abcdef.0123456789abcdef';
const good: Readonly<Record<string, string>> = {
  'token-id': 'abcdef',
  'token-secret': '0123456789abcdef',
  'usage-bootstrap-authentication': 'true',
};

async function decide(
  data: Readonly<Record<string, string>>,
  given = token,
  more: Readonly<Record<string, unknown>> = {},
): Promise<TokenVerdict> {
  const encoded = Object.entries(data).map(([key, text]) => [key, Buffer.from(text).toString('base64')]);
  const secret = makeObject('Secret', 'kube-system', 'bootstrap-token-abcdef', {
    type: 'bootstrap.kubernetes.io/token',
    data: Object.fromEntries(encoded),
    ...more,
  });
  const authenticate = bootstrapTokens({ secret: readsOf([secret]).secret, ownAudiences: ['api'] });
  return await authenticate(given, ['api'], nowMilliseconds);
}

t.test('bootstrapTokens accepts a token that matches its Secret, and adds the extra groups', async (t) => {
  t.same(await decide(good), {
    kind: 'user',
    user: { name: 'system:bootstrap:abcdef', uid: '', groups: ['system:bootstrappers'], extra: {} },
    audiences: ['api'],
  });
  const groups = 'system:bootstrappers:worker,system:bootstrappers:a:b';
  t.match(await decide({ ...good, 'auth-extra-groups': groups, expiration: '2026-01-01T00:00:01Z' }), {
    user: {
      groups: ['system:bootstrappers', 'system:bootstrappers:a:b', 'system:bootstrappers:worker'],
    },
  });
});

t.test('bootstrapTokens treats every invalid token as unknown', async (t) => {
  const cases: readonly (readonly [string, Parameters<typeof decide>])[] = [
    ['a wrong secret', [good, 'abcdef.0123456789abcdee']],
    [
      'a secret that is only a prefix of the stored secret',
      [{ ...good, 'token-secret': '0123456789abcdef0' }],
    ],
    ['an ID in capital letters', [good, 'ABCDEF.0123456789abcdef']],
    ['a line break after the token', [good, `${token}\n`]],
    ['a Secret whose data has another ID', [{ ...good, 'token-id': 'abcdeg' }]],
    ['a Secret that does not allow authentication', [{ ...good, 'usage-bootstrap-authentication': 'yes' }]],
    ['an expired token', [{ ...good, expiration: '2025-12-31T23:59:59Z' }]],
    ['an invalid expiration date', [{ ...good, expiration: 'soon' }]],
    ['an expiration date without a time zone', [{ ...good, expiration: '2099-01-01T00:00:00' }]],
    ['the group system:masters', [{ ...good, 'auth-extra-groups': 'system:masters' }]],
    [
      'a forbidden group beside an allowed one',
      [{ ...good, 'auth-extra-groups': 'system:bootstrappers:a,system:masters' }],
    ],
    ['a Secret of another type', [good, token, { type: 'Opaque' }]],
    [
      'a Secret that is being deleted',
      [good, token, { metadata: { deletionTimestamp: '2025-12-31T00:00:00Z' } }],
    ],
    ['an ID without a Secret', [good, 'abcdeg.0123456789abcdef']],
  ];
  for (const [name, given] of cases) t.same(await decide(...given), { kind: 'unknown' }, name);
});
