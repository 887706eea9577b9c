import t from 'tap';
import { signToken } from './jwt.ts';
import { type OidcOptions, oidcTokens, type ProviderKeys } from './oidc.ts';
import { makeKey } from './testing/accounts.ts';
import type { TokenVerdict } from './token-authenticator.ts';

const nowMilliseconds = Date.UTC(2026, 0, 1);
const now = nowMilliseconds / 1_000;
const [rsa, curve, foreign] = [makeKey(), makeKey('P-256'), makeKey()];
const claims = { iss: 'https://id', aud: 'kube', sub: 'jane', exp: now + 60, jti: 'id-1' };
const usual: OidcOptions = { issuer: 'https://id', clientIds: ['kube', 'cli'], ownAudiences: ['api'] };
const keys: ProviderKeys = async (keyId) =>
  [rsa, curve]
    .filter(({ verification }) => verification.keyId === keyId)
    .map(({ verification }) => verification.key);

async function decide(
  more: Readonly<Record<string, unknown>>,
  options: Partial<OidcOptions> = {},
  key = rsa,
): Promise<TokenVerdict> {
  const token = signToken({ ...claims, ...more }, key.signing.key, key.signing.keyId);
  return await oidcTokens({ ...usual, ...options }, keys)(token, ['api'], nowMilliseconds);
}

t.test('oidcTokens reads the user from the claims', async (t) => {
  t.same(await decide({}), {
    kind: 'user',
    user: {
      name: 'https://id#jane',
      uid: '',
      groups: [],
      extra: { 'authentication.kubernetes.io/credential-id': ['JTI=id-1'] },
    },
    audiences: ['api'],
  });
  const name = async (options: Partial<OidcOptions>, more = {}): Promise<string> => {
    const verdict = await decide({ email: 'j@x', ...more }, options);
    return verdict.kind === 'user' ? verdict.user.name : verdict.kind;
  };
  t.equal(await name({ usernamePrefix: '-' }), 'jane');
  t.equal(await name({ usernamePrefix: 'oidc:' }), 'oidc:jane');
  t.equal(await name({ usernameClaim: 'email' }), 'j@x');
  t.equal(await name({ usernameClaim: 'email' }, { email_verified: true }), 'j@x');
  t.match(await decide({ aud: ['x', 'cli'] }), { kind: 'user' });
  const groups = { groupsClaim: 'roles', groupsPrefix: 'oidc:' };
  t.match(await decide({ roles: ['a', 'b'] }, groups), { user: { groups: ['oidc:a', 'oidc:b'] } });
  t.match(await decide({ roles: 'a' }, groups), { user: { groups: ['oidc:a'] } });
  t.match(await decide({ nbf: now + 299 }), { kind: 'user' });
  t.match(await decide({}, { algorithms: ['ES256'] }, curve), { kind: 'user' });
  t.match(await decide({ hd: 'x' }, { requiredClaims: { hd: 'x' } }), { kind: 'user' });
});

t.test('oidcTokens refuses invalid tokens with a reason', async (t) => {
  const cases: readonly (readonly [RegExp, Promise<TokenVerdict>])[] = [
    [/"system:masters" is reserved/, decide({ roles: ['a', 'system:masters'] }, { groupsClaim: 'roles' })],
    [/"trivet:user:bob" is reserved/, decide({ roles: 'trivet:user:bob' }, { groupsClaim: 'roles' })],
    [/"system:node:a" is reserved/, decide({ sub: 'system:node:a' }, { usernamePrefix: '-' })],
    [/"system:admin" is reserved/, decide({ email: 'system:admin' }, { usernameClaim: 'email' })],
    [/expected audience/, decide({ aud: 'other' })],
    [/expected audience/, decide({ aud: [['kube']] })],
    [/token is expired/, decide({ exp: now - 1 })],
    [/token is expired/, decide({ exp: undefined })],
    [/token is expired/, decide({ exp: '2099' })],
    [/before the nbf/, decide({ nbf: now + 301 })],
    [/before the nbf/, decide({ nbf: 'x' })],
    [/unsupported algorithm, expected \["RS256"\] got "ES256"/, decide({}, {}, curve)],
    [/failed to verify signature/, decide({}, {}, foreign)],
    [/parse username claims "sub"/, decide({ sub: 5 })],
    [/parse username claims "__proto__"/, decide({}, { usernameClaim: '__proto__' })],
    [/email not verified/, decide({ email: 'a', email_verified: false }, { usernameClaim: 'email' })],
    [/email not verified/, decide({ email: 'a', email_verified: 'true' }, { usernameClaim: 'email' })],
    [/parse groups claim "roles"/, decide({ roles: [5] }, { groupsClaim: 'roles' })],
    [/required claim hd not present/, decide({}, { requiredClaims: { hd: 'x' } })],
    [/required claim hd value does not match/, decide({ hd: 'y' }, { requiredClaims: { hd: 'x' } })],
  ];
  for (const [why, verdict] of cases) t.match(await verdict, { kind: 'refused', why }, String(why));
});

t.test('oidcTokens fetches keys only for unexpired tokens of its issuer', async (t) => {
  let asked = 0;
  const failing: ProviderKeys = async () => {
    asked += 1;
    throw new Error('no route to host');
  };
  const authenticate = oidcTokens(usual, failing);
  const token = (more: object): string => signToken({ ...claims, ...more }, rsa.signing.key, 'x');
  t.same(await authenticate(token({ iss: 'https://other' }), ['api'], nowMilliseconds), { kind: 'unknown' });
  t.same(await authenticate('a.b.c', ['api'], nowMilliseconds), { kind: 'unknown' });
  t.match(await authenticate(token({ exp: 0 }), ['api'], nowMilliseconds), { kind: 'refused' });
  t.equal(asked, 0);
  t.match(await authenticate(token({}), ['api'], nowMilliseconds), { why: /fetching keys no route to host/ });
});

t.test('oidcTokens takes null for no groups, and explains an issuer that differs by a slash', async (t) => {
  t.has(await decide({ groups: null }, { groupsClaim: 'groups' }), { kind: 'user' });
  t.match(await decide({ iss: 'https://id/' }), { kind: 'refused', why: /final slash/ });
});
