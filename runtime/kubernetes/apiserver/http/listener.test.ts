/** Tests the listener's ciphers, and its memory budget for all connections. */

import { once } from 'node:events';
import http2 from 'node:http2';
import net from 'node:net';
import { text } from 'node:stream/consumers';
import tls from 'node:tls';
import t, { type Test } from 'tap';
import { until } from '../../../testing/until.ts';
import { holdBuffers } from '../handlers/connections.ts';
import type { HttpHandler } from './exchange.ts';
import { openListener } from './listener.ts';
import { openServer } from './testing/open-server.ts';

t.setTimeout(120_000);

const { certificate } = await openServer(t);
const ignore = (): void => {};
const long = 'x'.repeat(50_000);

const measureBody: HttpHandler = async ({ readBody }) => ({
  code: 200,
  headers: {},
  body: [Buffer.from(`got ${(await readBody()).length}`)],
});

async function listen(t: Test, handle = measureBody, budgetBytes = 1024 * 1024) {
  const evicted: string[] = [];
  const { port, close } = await openListener({
    address: '127.0.0.1',
    port: 0,
    certificate,
    handle,
    upgrades: () => true,
    budgetBytes,
    onEvicted: (address) => void evicted.push(address),
  });
  const sockets: net.Socket[] = [];
  t.teardown(() => {
    for (const socket of sockets) socket.destroy();
    return close();
  });
  const plain = (localAddress = '127.0.0.1') => {
    const socket = net.connect({ host: '127.0.0.1', port, localAddress, noDelay: true }).on('error', ignore);
    sockets.push(socket);
    return socket;
  };
  const secure = (options: tls.ConnectionOptions = {}) =>
    tls
      .connect({ socket: options.socket ?? plain(), rejectUnauthorized: false, ...options })
      .on('error', ignore);
  const session = (options: tls.ConnectionOptions = {}, settings: http2.Settings = {}) => {
    const createConnection = () => secure({ ALPNProtocols: ['h2'], ...options });
    return http2.connect('https://127.0.0.1', { createConnection, settings }).on('error', ignore);
  };
  return { close, evicted, plain, secure, session };
}

const greedyClients: Record<string, (server: Awaited<ReturnType<typeof listen>>) => unknown> = {
  'connections without a handshake': ({ plain }) => Array.from({ length: 5 }, () => plain()),
  'incomplete headers of HTTP/1.1': ({ secure }) => secure().write(`GET / HTTP/1.1\r\nA: ${long.repeat(4)}`),
  'long headers of HTTP/1.1': ({ secure }) =>
    secure().write(`GET / HTTP/1.1\r\nHost: a\r\nA: ${long}\r\n\r\n`),
  'blocked answers of HTTP/2': ({ session }) =>
    session({}, { initialWindowSize: 0 }).request({ a: long }).on('error', ignore),
};
for (const [name, connect] of Object.entries(greedyClients)) {
  t.test(`a client with many ${name} loses connections, and others are served`, async (t) => {
    const server = await listen(t);
    const other = server.session({ socket: server.plain('127.0.0.2') });
    for (let count = 0; count < 10; count += 1) connect(server);
    await until('a connection is closed', () => server.evicted.length > 0);
    t.equal(await text(other.request()), 'got 0');
    t.same([...new Set(server.evicted)], ['127.0.0.1']);
  });
}

t.test('finished requests and closed connections give their memory back', async (t) => {
  const { evicted, secure, session } = await listen(t);
  const [first, second] = [secure(), session()];
  const body = long.repeat(30);
  for (let count = 0; count < 50; count += 1) {
    first.write(`PUT / HTTP/1.1\r\nHost: a\r\nA: ${long}\r\nContent-Length: ${body.length}\r\n\r\n${body}`);
    await once(first, 'data');
    await text(second.request({ a: long }));
    await text(secure().end('GET / HTTP/1.0\r\n\r\n'));
  }
  t.same(evicted, []);
});

t.test('HTTP/2 refuses CBC ciphers, which old clients can still use with HTTP/1.1', async (t) => {
  const { secure, session } = await listen(t);
  const old = { maxVersion: 'TLSv1.2', ciphers: 'ECDHE-ECDSA-AES128-SHA' } as const;
  t.equal((await once(session(old), 'goaway'))[0], http2.constants.NGHTTP2_INADEQUATE_SECURITY);
  t.match(await text(secure(old).end('GET / HTTP/1.0\r\n\r\n')), '200 OK');
  for (const cipher of ['AES128-GCM-SHA256', 'CHACHA20-POLY1305'])
    t.equal(
      await text(session({ ...old, ciphers: `${old.ciphers}:ECDHE-ECDSA-${cipher}` }).request()),
      'got 0',
    );
});

t.test('the bytes of an upgraded connection all arrive, and do not count', async (t) => {
  const sent = Promise.withResolvers<unknown>();
  const { evicted, secure } = await listen(t, async () => {
    await sent.promise;
    return { code: 101, headers: {}, body: [], takeOver: (socket) => void socket.pipe(socket) };
  });
  const socket = secure();
  socket.write(`GET / HTTP/1.1\r\nHost: a\r\nConnection: upgrade\r\nUpgrade: echo\r\n\r\n${long}`);
  socket.write(long, () => setImmediate(sent.resolve));
  let received = '';
  socket.on('data', (piece) => (received += piece)).write(`${long.repeat(48)}!`);
  await until('the echo is complete', () => received.endsWith('!'));
  t.same([received.split('\r\n\r\n')[1]?.length, evicted], [50 * long.length + 1, []]);
});

/** Answers like a log, which never ends at the path `/follow`. */
const sendLog: HttpHandler = async (request) => {
  try {
    holdBuffers(request);
  } catch {
    return { code: 429, headers: {}, body: [] };
  }
  const follow = async (): Promise<void> => void (await once(request.signal, 'abort'));
  return { code: 200, headers: {}, body: request.path === '/follow' ? follow : [] };
};

t.test('streams count towards the budget while they last', async (t) => {
  const { evicted, secure, session } = await listen(t, sendLog);
  const [first, second] = [secure(), session()];
  for (let count = 0; count < 20; count += 1) {
    first.write('GET / HTTP/1.1\r\nHost: a\r\n\r\n');
    await once(first, 'data');
    const stream = second.request({ ':path': '/follow' }).on('error', ignore);
    await once(stream, 'response');
    stream.close(http2.constants.NGHTTP2_CANCEL);
  }
  t.same(evicted, []);
  first.write('GET /follow HTTP/1.1\r\nHost: a\r\n\r\n'.repeat(6));
  await until('HTTP/1.1 is closed', () => evicted.length === 1);
  for (let count = 0; count < 6; count += 1) second.request({ ':path': '/follow' }).on('error', ignore);
  await until('HTTP/2 is closed', () => evicted.length === 2);
  const third = secure();
  third.write(
    'GET /follow HTTP/1.1\r\nHost: a\r\nConnection: upgrade\r\nUpgrade: websocket\r\nSec-WebSocket-Key: a\r\n\r\n',
  );
  third.write(Buffer.concat([Buffer.from('82ff0000000000300000', 'hex')], 2_000_000));
  await until('the WebSocket with an incomplete message is closed', () => evicted.length === 3);
});

t.test('the streams of one connection have a limit, which allows a log on each', async (t) => {
  const { session } = await listen(t, sendLog, 1e9);
  const codesOf = async (method: string) => {
    const client = session();
    const ask = () =>
      once(client.request({ ':path': '/follow', ':method': method }).on('error', ignore), 'response');
    const answers = await Promise.all(Array.from({ length: 250 }, ask));
    return [...new Set(answers.map(([headers]) => headers[':status']))];
  };
  t.same([await codesOf('GET'), await codesOf('POST')], [[200], [200, 429]]);
});

t.test('closing also ends a connection whose handshake is not complete', async (t) => {
  const { plain, secure, close } = await listen(t);
  const socket = plain();
  await once(socket, 'connect');
  // The server accepts connections in their order.
  await once(secure(), 'secureConnect');
  const closed = close();
  const outcome = await new Promise((resolve) =>
    secure({ socket })
      .once('secureConnect', () => resolve('served'))
      .once('close', () => resolve('closed')),
  );
  t.equal(outcome, 'closed');
  socket.destroy();
  await closed;
});
