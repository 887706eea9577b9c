import type { Duplex } from 'node:stream';
import t, { type Test } from 'tap';
import { createProxyIdentity } from '../../../cluster/certificates/certificates.ts';
import { openServiceCaller } from './service-caller.ts';
import { openExtensionServer } from './testing/extension-server.ts';

const user = { name: 'me', uid: '', groups: [], extra: {} };

/** An extension server, and a caller whose client certificate the test can replace. */
async function open(t: Test) {
  const own = { identity: await createProxyIdentity('0011223344556677', 'front-proxy-client') };
  const server = await openExtensionServer(t, { group: 'g.example.com', serverName: 'things.default.svc' });
  const resolve = async () => ({ host: '127.0.0.1', port: server.port });
  const caller = openServiceCaller({ resolve, identity: () => own.identity });
  t.teardown(() => caller.close());
  const service = {
    group: 'g.example.com',
    version: 'v1',
    groupPriority: 1,
    versionPriority: 1,
    port: 443,
    namespace: 'default',
    name: 'things',
    authorities: server.authority,
    skipsVerification: false,
    isAvailable: true,
  };
  return { own, server, caller, service };
}

t.test(
  'a network error on an upgraded connection does not end the process, even before a client uses the connection',
  async (t) => {
    const { caller, service } = await open(t as Test);
    const { signal } = new AbortController();
    const headers = ['Connection', 'Upgrade', 'Upgrade', 'websocket'];
    const upgraded = await caller.upgrade(service, { method: 'GET', path: '/', headers, user, signal });
    const { connection } = upgraded as { readonly connection: Duplex };
    const closed = new Promise((done) => connection.once('close', done));
    // Simulates a network error. Without a listener it would end the process.
    setImmediate(() => connection.destroy(new Error('read ECONNRESET')));
    await closed;
    t.ok(connection.destroyed);
  },
);

t.test('a watch continues when the client certificate is renewed', async (t) => {
  const { own, server, caller, service } = await open(t);
  const { signal } = new AbortController();
  const watch = await caller.call(service, { method: 'GET', path: '/?watch=true', user, signal });
  own.identity = await createProxyIdentity('0011223344556677', 'front-proxy-client');
  const answer = await caller.call(service, { method: 'GET', path: '/nothing', user, signal });
  answer.resume();
  t.equal(answer.statusCode, 404);
  t.not(answer.socket, watch.socket);
  const event = new Promise((resolve) => watch.once('data', (data: Buffer) => resolve(String(data))));
  server.tell('after-renewal');
  t.match(await event, /after-renewal/);
  watch.destroy();
});
