import { once } from 'node:events';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import { connect, createServer } from 'node:tls';
import t from 'tap';
import { openKeeper } from '../../../runtime/components/manifests/testing/open-keeper.ts';
import { objectsOf, openProject } from './testing/open-project.ts';

t.setTimeout(300_000);

t.test('the secrets of a recipe work at a site', async (t) => {
  const resolved = await openProject(t).resolve(`strict: true
secrets:
  - { name: ca, generate: ca }
  - { name: server, generate: certificate, hosts: [db.test], issuer: ca }
  - { name: client, namespace: shop, generate: certificate, commonName: till, issuer: default/ca }
  - { name: jwt, key: private, generate: ed25519 }
  - { name: jwt, key: public, text: "\${private|public}" }`);
  t.same(resolved.warnings, []);
  const site = await openKeeper(t);
  await site.apply(1, objectsOf(resolved));
  t.match(await site.secret('jwt'), { private: /BEGIN PRIVATE KEY/, public: /BEGIN PUBLIC KEY/ });
  const tlsOf = (data: Record<string, string>) => ({
    key: data['tls.key'],
    cert: data['tls.crt'],
    ca: data['ca.crt'],
  });
  const server = createServer({ ...tlsOf(await site.secret('server')), requestCert: true }, (socket) =>
    socket.end(String(socket.getPeerCertificate().subject.CN)),
  ).listen(0, '127.0.0.1');
  t.teardown(() => void server.close());
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  t.equal(
    await text(
      connect({
        ...tlsOf(await site.secret('client', 'shop')),
        host: '127.0.0.1',
        port,
        servername: 'db.test',
      }),
    ),
    'till',
  );
});

t.test('a wrong line is named with its correction', async (t) => {
  const { resolve } = openProject(t);
  for (const [fields, expected] of [
    ['generate: password', /line 5.*needs "key"/],
    ['key: a, text: a }\n  - { name: a, key: a, text: b', /two lines set a/],
    ['key: a', /line 5.*needs either "generate"/],
    ['key: a, generate: rsa, length: 512', /line 5.*must be 2048/],
    ['generate: certificate, hosts: [a], issuer: b', /line 5.*b\/tls\.crt/],
  ] as const)
    await t.rejects(resolve(`secrets:\n  - { name: a, ${fields} }`), expected);
});
