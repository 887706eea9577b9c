/** Tests the server with a client that was written by others: Node.js's, which uses nghttp2. */
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import http2, { type OutgoingHttpHeaders, type Settings } from 'node:http2';
import net, { type AddressInfo } from 'node:net';
import { buffer } from 'node:stream/consumers';
import t, { type Test } from 'tap';
import { Http2Connection } from './connection.ts';
import type { Http2Stream } from './stream.ts';
import { smallLimits } from './testing/raw-client.ts';

/** Answers with the request's body and its headers `x-…`. The path is the code of the answer. */
async function echo(stream: Http2Stream): Promise<void> {
  const body = await buffer(stream.body.open());
  const echoed = Object.entries(stream.head.headers).filter(([name]) => name.startsWith('x-'));
  stream.writeHead(Number(stream.head.target.slice(1)), Object.fromEntries(echoed) as Record<string, string>);
  stream.end(body);
}

async function connect(t: Test, options: http2.ClientSessionOptions = {}) {
  const limits = { ...smallLimits, maxStreams: 20, maxUnfinished: 100, maxHeaderBytes: 60_000 };
  const server = net.createServer({ noDelay: true }, (socket) => {
    socket.on('error', () => {});
    new Http2Connection(socket, limits, echo, { charge: () => {} });
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const session = http2.connect(`http://127.0.0.1:${(server.address() as AddressInfo).port}`, options);
  t.teardown(() => {
    session.destroy();
    server.close();
  });
  await once(session, 'remoteSettings');
  const ask = async (headers: OutgoingHttpHeaders, body?: Buffer) => {
    const stream = session.request({ ':path': '/200', ...headers }, { endStream: body === undefined });
    if (body !== undefined) stream.end(body);
    const [[answer], received] = await Promise.all([once(stream, 'response'), buffer(stream)]);
    return { headers: answer as Record<string, string>, body: received };
  };
  return { session, ask };
}

t.test('every byte that a header may contain arrives unchanged, with the Huffman code', async (t) => {
  const { ask } = await connect(t);
  const bytes = Array.from({ length: 256 }, (_, byte) => byte);
  const wrong: number[] = [];
  for (const byte of bytes.filter((one) => one === 9 || (one >= 32 && one !== 127))) {
    // nghttp2 uses the code only if the result is shorter, so most characters must have short codes.
    const value = `${'e'.repeat(20)}${String.fromCharCode(byte)}e`;
    if ((await ask({ 'x-a': value })).headers['x-a'] !== value) wrong.push(byte);
  }
  t.same(wrong, []);
});

t.test('headers longer than a frame pass in both directions', async (t) => {
  const { ask } = await connect(t);
  const value = randomBytes(30_000).toString('base64');
  const { headers } = await ask({ 'x-a': value });
  t.ok(headers['x-a'] === value);
  t.match(headers.date, /^\w{3}, \d\d \w{3} \d{4} [\d:]{8} GMT$/);
});

const variants: Readonly<Record<string, http2.ClientSessionOptions>> = {
  'default settings': {},
  'small windows and no table': { settings: { initialWindowSize: 3_000, headerTableSize: 0 } },
  padding: { paddingStrategy: http2.constants.PADDING_STRATEGY_MAX },
};
for (const [name, options] of Object.entries(variants)) {
  t.test(`many bodies of all sizes pass at the same time, with ${name}`, async (t) => {
    const { ask } = await connect(t, options);
    const bodies = Array.from({ length: 60 }, (_, index) => randomBytes(index ** 3));
    const answers = await Promise.all(bodies.map((body, i) => ask({ ':method': 'PUT', 'x-i': i }, body)));
    t.ok(
      answers.every(({ headers, body }, i) => headers['x-i'] === `${i}` && body.equals(bodies[i] as Buffer)),
    );
  });
}

t.test('the client may change the size of its table between requests', async (t) => {
  const { session, ask } = await connect(t);
  for (const settings of [{ headerTableSize: 100 }, { headerTableSize: 65_536 }] satisfies Settings[]) {
    await new Promise((resolve) => session.settings(settings, resolve));
    t.has((await ask({ 'x-a': 'b' })).headers, { 'x-a': 'b' });
  }
});

t.test('answers to HEAD, and answers with the codes 204 and 304, have no body', async (t) => {
  const { ask } = await connect(t);
  for (const headers of [{ ':method': 'HEAD' }, { ':path': '/204' }, { ':path': '/304' }])
    t.equal((await ask({ ':method': 'PUT', ...headers }, Buffer.from('body'))).body.length, 0);
});
