/** A client sends all its requests over one connection, so one slow request must not block the others. */
import http2, { type ClientHttp2Session } from 'node:http2';
import t from 'tap';
import { until } from '../../../testing/until.ts';
import { configMap } from '../handlers/testing/open-kind.ts';
import { openServer } from './testing/open-server.ts';

t.setTimeout(180_000);

const base = '/api/v1/namespaces/d/configmaps';

function get(session: ClientHttp2Session, path: string): Promise<number> {
  return new Promise((resolve, reject) => {
    const stream = session.request({ ':path': path });
    stream.once('response', (headers) => resolve(headers[':status'] ?? 0));
    stream.once('error', reject);
    stream.resume();
  });
}

t.test('requests are served while a client reads long answers slowly on the same connection', async (t) => {
  const server = await openServer(t);
  const data = { k: 'x'.repeat(1_000_000) };
  for (let number = 0; number < 20; number += 1) {
    const object = { ...configMap, metadata: { name: `n${number}`, namespace: 'd' }, data };
    t.equal((await server.ask('POST', base, { body: object })).code, 201);
  }
  const session = server.connect2();
  const slow = Array.from({ length: 4 }, () => session.request({ ':path': base }));
  let answered = 0;
  for (const stream of slow) stream.once('response', () => (answered += 1)).pause();
  await until('each long answer has begun', () => answered === slow.length);
  for (let number = 0; number < 20; number += 1) t.equal(await get(session, '/version'), 200);
  const lengths = await Promise.all(
    slow.map(async (stream) => {
      let length = 0;
      for await (const piece of stream) length += (piece as Buffer).length;
      return length;
    }),
  );
  t.ok(
    lengths.every((length) => length > 20_000_000),
    'the slow client receives all long answers completely',
  );
});

t.test('requests are served while other bodies arrive slowly on the same connection', async (t) => {
  const server = await openServer(t);
  const session = server.connect2();
  const slow = Array.from({ length: 200 }, () => {
    const stream = session.request({ ':method': 'POST', ':path': base });
    stream.on('error', () => {});
    stream.write('{'.padEnd(60_000));
    return stream;
  });
  t.equal(await get(session, '/version'), 200);
  const body = JSON.stringify({ ...configMap, data: { k: 'x'.repeat(500_000) } });
  const stream = session.request({ ':method': 'POST', ':path': base });
  const answer = new Promise((resolve) => stream.once('response', resolve));
  stream.end(body);
  t.match(await answer, { ':status': 201 });
  t.equal(slow.length, 200);
});

t.test(
  'a client can end thousands of watches; the server allows 250 streams and an idle time of 90 s',
  async (t) => {
    const server = await openServer(t);
    const session = server.connect2();
    let goaway = false;
    session.on('goaway', () => (goaway = true));
    for (let round = 0; round < 30; round += 1) {
      const watches = Array.from({ length: 100 }, () => session.request({ ':path': `${base}?watch=1` }));
      await Promise.all(
        watches.map(
          (stream) =>
            new Promise<void>((resolve) => {
              stream.on('error', () => {});
              stream.once('close', () => resolve());
              stream.once('response', () => stream.close(http2.constants.NGHTTP2_CANCEL));
            }),
        ),
      );
    }
    t.equal(await get(session, '/version'), 200);
    t.notOk(goaway);
    t.equal(session.remoteSettings.maxConcurrentStreams, 250);
    t.match((await server.ask('GET', '/version')).headers, { 'keep-alive': 'timeout=90' });
  },
);
