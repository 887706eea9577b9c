import { once } from 'node:events';
import https from 'node:https';
import type { AddressInfo } from 'node:net';
import t from 'tap';
import { fetchFrom, providerKeys } from './oidc-provider.ts';
import { makeKey } from './testing/accounts.ts';
import { makeAuthority, serverUsage } from './testing/certificates.ts';
import { issuerDocuments } from './token-keys.ts';

const [first, second] = [makeKey(), makeKey('P-256')];

/** An in-memory provider whose keys can change and whose requests can fail. */
function makeProvider() {
  const provider = {
    keys: [first.verification],
    isDown: false,
    issuer: 'https://id',
    requests: 0,
    fetch: async (url: string): Promise<unknown> => {
      provider.requests += 1;
      if (provider.isDown) throw new Error('down');
      const [jwks, configuration] = issuerDocuments(provider.issuer, 'https://id/keys', provider.keys);
      return JSON.parse((url.endsWith('/keys') ? jwks : configuration)?.text ?? '') as unknown;
    },
  };
  return provider;
}

t.test('providerKeys fetches the keys at the first use, and again for an unknown key', async (t) => {
  const provider = makeProvider();
  const keys = providerKeys('https://id', provider.fetch);
  const found = await Promise.all([keys(first.signing.keyId, 0), keys(first.signing.keyId, 0)]);
  t.same(
    found.map(({ length }) => length),
    [1, 1],
  );
  t.equal(provider.requests, 2, 'one request gets the configuration, the other the keys');
  provider.keys = [second.verification];
  t.equal(
    (await keys(second.signing.keyId, 9_999)).length,
    0,
    'the keys are not fetched twice within ten seconds',
  );
  t.equal((await keys(second.signing.keyId, 10_000)).length, 1);
  t.equal((await keys(first.signing.keyId, 10_001)).length, 0, 'the old key has been dropped');
  t.equal(provider.requests, 4);
});

t.test('providerKeys limits its requests for unknown keys', async (t) => {
  const provider = makeProvider();
  const keys = providerKeys('https://id', provider.fetch);
  for (let ms = 0; ms < 10_000; ms += 100) await keys(`unknown-${ms}`, ms);
  t.equal(provider.requests, 2);
});

t.test('providerKeys keeps known keys while the provider is down', async (t) => {
  const provider = makeProvider();
  const keys = providerKeys('https://id', provider.fetch);
  provider.isDown = true;
  await t.rejects(keys(first.signing.keyId, 0), { message: 'down' });
  provider.isDown = false;
  t.equal((await keys(first.signing.keyId, 10_000)).length, 1);
  provider.isDown = true;
  t.equal(
    (await keys(first.signing.keyId, 24 * 60 * 60 * 1_000)).length,
    1,
    'an old key is still used while the provider is down',
  );
  t.equal(
    (await keys('', 24 * 60 * 60 * 1_000)).length,
    1,
    'all known keys are returned for a token that names no key',
  );
});

t.test('providerKeys refuses another issuer, and providerKeys and fetchFrom refuse HTTP', async (t) => {
  const provider = makeProvider();
  await t.rejects(providerKeys('https://id/other', provider.fetch)('', 0), { message: /did not match/ });
  const plain = async (): Promise<unknown> => ({ issuer: 'https://id', jwks_uri: 'http://id/keys' });
  await t.rejects(providerKeys('https://id', plain)('', 0), { message: /must begin with https/ });
  t.throws(() => fetchFrom({ issuer: 'http://id', ca: null }), /must begin with https/);
});

t.test('providerKeys ignores invalid keys', async (t) => {
  const [jwks] = issuerDocuments('https://id', '', [first.verification]);
  const { keys } = JSON.parse(jwks?.text ?? '') as { keys: object[] };
  const odd = [null, 5, {}, { kty: 'RSA' }, { kty: 'oct', k: 'AA' }, { ...keys[0], use: 'enc' }];
  const fetch = async (url: string): Promise<unknown> =>
    url.endsWith('/keys')
      ? { keys: [...odd, ...keys] }
      : { issuer: 'https://id', jwks_uri: 'https://id/keys' };
  t.equal((await providerKeys('https://id', fetch)('', 0)).length, 1);
});

t.test('fetchFrom refuses untrusted servers, plain HTTP, large documents and invalid JSON', async (t) => {
  const authority = await makeAuthority('CN=id');
  const { pem, privateKey } = await authority.issue('CN=server', {
    address: '127.0.0.1',
    usages: [serverUsage],
  });
  const server = https.createServer({ cert: pem, key: privateKey }, (request, response) => {
    if (request.url === '/large') response.end('x'.repeat(2 * 1024 * 1024));
    else if (request.url === '/text') response.end('not JSON');
    else if (request.url === '/moved') response.writeHead(302, { location: '/' }).end();
    else if (request.url === '/plain')
      response.writeHead(302, { location: `http://${request.headers.host}/` }).end();
    else response.end('{"a":1}');
  });
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  t.teardown(() => server.close());
  const issuer = `https://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const fetch = fetchFrom({ issuer, ca: authority.pem });
  t.same(await fetch(`${issuer}/`), { a: 1 });
  await t.rejects(fetch(`${issuer}/large`), { message: /too large/ });
  await t.rejects(fetch(`${issuer}/text`), { name: 'SyntaxError' });
  t.same(await fetch(`${issuer}/moved`), { a: 1 });
  await t.rejects(fetch(`${issuer}/plain`), { message: /without TLS/ });
  await t.rejects(fetchFrom({ issuer, ca: null })(`${issuer}/`), { code: /SELF_SIGNED|UNABLE_TO/ });
});

t.test('providerKeys fetches new keys after the clock was set back', async (t) => {
  const provider = makeProvider();
  const keys = providerKeys('https://id', provider.fetch);
  await keys(first.signing.keyId, 1e9);
  provider.keys = [second.verification];
  t.equal((await keys(second.signing.keyId, 0)).length, 1);
});
