/** Tests client certificates: on the etcd API's TLS port, and in `openEtcdStore` as a client. */
import { readFileSync } from 'node:fs';
import https from 'node:https';
import path from 'node:path';
import t, { type Test } from 'tap';
import { Authority } from '../testing/certificates.ts';
import { dependencies, shortDirectory } from '../testing/etcd-face.ts';
import { startEtcd } from '../testing/etcd-process.ts';
import { openSoloStore } from '../testing/solo-store.ts';
import { errorOf, makeSubject } from '../testing/suite/subject.ts';
import { openEtcdStore } from './etcd-store.ts';
import { startEtcdServer } from './server.ts';

t.setTimeout(600_000);

t.test('startEtcdServer serves only clients with a certificate of its CA', async (t) => {
  const directory = shortDirectory(t as Test);
  const [ours, theirs] = [await Authority.make(directory, 'ours'), await Authority.make(directory, 'theirs')];
  const { store } = await openSoloStore(t as Test, path.join(directory, 'data'));
  const socket = path.join(directory, 'etcd.sock');
  const tls = await ours.issue('server');
  const server = await startEtcdServer({ store, socket, port: 0, address: '127.0.0.1', tls });
  t.teardown(() => server.close());
  const through = (endpoint: string, files?: typeof tls) => {
    const client = openEtcdStore({
      endpoints: [endpoint],
      tls: files,
      dependencies,
      limitMilliseconds: 1_500,
    });
    t.teardown(() => client.close());
    return makeSubject(client, 'tls');
  };
  const endpoint = `https://127.0.0.1:${server.port}`;
  const friend = through(endpoint, await ours.issue('client'));
  await friend.put('k', 'v');
  t.ok(await friend.get('k'));

  const files = await ours.issue('other-client');
  const [ca, cert, key] = [files.ca, files.certificate, files.key].map((file) => readFileSync(file));
  const health = await new Promise((resolve, reject) => {
    const options = { host: '127.0.0.1', port: server.port ?? 0, path: '/health', ca, cert, key };
    const request = https.get(options, (response) => resolve(response.statusCode));
    request.once('error', reject);
  });
  t.equal(health, 200, 'the port serves HTTP/1.1 too');

  const stranger = await theirs.issue('client');
  for (const [title, client] of [
    [
      'a client with a certificate of another CA cannot connect',
      through(endpoint, { ...stranger, ca: tls.ca }),
    ],
    ['a client that trusts only another CA does not connect', through(endpoint, stranger)],
    ['a client without TLS cannot connect', through(endpoint.replace('https:', 'http:'))],
  ] as const) {
    t.equal((await errorOf(client.get('k')))?.code, 'unavailable', title);
  }
  t.ok(await friend.get('k'), 'the port still serves the valid client');
});

t.test(
  'openEtcdStore connects with its certificate to an etcd that requires one, and fails without it',
  async (t) => {
    const directory = shortDirectory(t as Test);
    const authority = await Authority.make(directory, 'ca');
    const server = await authority.issue('etcd');
    const cluster = await startEtcd(directory, 1, [
      '--cert-file',
      server.certificate,
      '--key-file',
      server.key,
      '--trusted-ca-file',
      server.ca,
      '--client-cert-auth',
    ]);
    t.teardown(() => cluster.close());
    const { endpoints } = cluster;
    const store = openEtcdStore({ endpoints, tls: await authority.issue('client'), dependencies });
    t.teardown(() => store.close());
    const { put, get } = makeSubject(store, 'tls');
    await put('k', 'v');
    t.ok(await get('k'));
    const bare = openEtcdStore({ endpoints, dependencies, limitMilliseconds: 1_000 });
    t.teardown(() => bare.close());
    t.equal((await errorOf(makeSubject(bare, 'tls').get('k')))?.code, 'unavailable');
  },
);
