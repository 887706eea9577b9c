/** Tests watches and logs over WebSocket with Node.js' own client, which behaves like a browser's. */
import t, { type Test } from 'tap';
import { until } from '../../../testing/until.ts';
import { configMap } from '../handlers/testing/open-kind.ts';
import { openServer } from './testing/open-server.ts';

const base = '/api/v1/namespaces/d/configmaps';
const named = (name: string) => ({ ...configMap, metadata: { name, namespace: 'd' } });
const token = `base64url.bearer.authorization.k8s.io.${Buffer.from('secret').toString('base64url')}`;

// The WebSocket client has no option for the CA of the test server, so the certificate is not verified.
process.env.NODE_TLS_REJECT_UNAUTHORIZED = '0';

async function connect(t: Test, port: number, path: string, protocols: string[] = []) {
  const socket = new WebSocket(`wss://127.0.0.1:${port}${path}`, protocols);
  socket.binaryType = 'arraybuffer';
  const messages: (string | ArrayBuffer)[] = [];
  let closeCode: number | null = null;
  socket.addEventListener('message', ({ data }) => messages.push(data));
  socket.addEventListener('close', ({ code }) => {
    closeCode = code;
  });
  t.teardown(() => socket.close());
  await new Promise((resolve, reject) => {
    socket.addEventListener('open', resolve);
    socket.addEventListener('error', () => reject(new Error('the connection failed')));
  });
  return { socket, messages, closeCode: () => closeCode };
}

t.test('a watch over WebSocket sends each event as a text message', async (t) => {
  const { ask, listener } = await openServer(t);
  await ask('POST', base, { body: named('a') });
  const offered = ['base64.binary.k8s.io', token];
  const { socket, messages } = await connect(t, listener.port, `${base}?watch=true`, offered);
  t.equal(socket.protocol, 'base64.binary.k8s.io');
  await ask('POST', base, { body: named('b') });
  await until('both events have arrived', () => messages.length === 2);
  const events = messages.map((message) => JSON.parse(message as string));
  t.has(events, [
    { type: 'ADDED', object: { metadata: { name: 'a' } } },
    { type: 'ADDED', object: { metadata: { name: 'b' } } },
  ]);
  socket.close();
  await until('the client has closed', () => socket.readyState === WebSocket.CLOSED);
});

t.test('the server closes the WebSocket when the time of a watch is over', async (t) => {
  const { listener } = await openServer(t);
  const { closeCode } = await connect(t, listener.port, `${base}?watch=1&timeoutSeconds=1`);
  await until('the server has closed', () => closeCode() !== null);
  t.equal(closeCode(), 1000);
});

t.test(
  'a refused watch gets an ordinary HTTP answer, and the upgrade is ignored for other requests',
  async (t) => {
    const { ask, listener } = await openServer(t);
    await t.rejects(connect(t, listener.port, `${base}?watch=1&timeoutSeconds=x`));
    const headers = {
      connection: 'Upgrade',
      upgrade: 'websocket',
      'sec-websocket-version': '13',
      'sec-websocket-key': 'dGhlIHNhbXBsZSBub25jZQ==',
    };
    t.match(await ask('GET', `${base}?watch=1&timeoutSeconds=x`, { headers }), { code: 400 });
    t.match(await ask('GET', base, { headers }), { code: 200, text: /ConfigMapList/ });
  },
);

t.test(
  'a log over WebSocket has binary messages, or Base64 text if the client offers only the Base64 protocol',
  async (t) => {
    const line = Buffer.from('süß\n');
    const { listener } = await openServer(t, {
      connections: {
        '/pods/log': async () => ({
          code: 200,
          headers: { 'content-type': 'text/plain' },
          body: async (sink) => void (await sink(line)),
        }),
      },
    });
    const log = '/api/v1/namespaces/d/pods/p/log';
    const plain = await connect(t, listener.port, log, ['binary.k8s.io']);
    await until('the log has arrived', () => plain.closeCode() !== null);
    t.same(
      plain.messages.map((message) => Buffer.from(message as ArrayBuffer)),
      [line],
    );
    const encoded = await connect(t, listener.port, log, ['base64.binary.k8s.io']);
    await until('the log has arrived', () => encoded.closeCode() !== null);
    t.same(encoded.messages, [line.toString('base64')]);
  },
);
