/** Tests that a client cannot make its connection take unlimited memory or work. */
import { mock } from 'node:test';
import t from 'tap';
import { seededRandom } from '../../../raft/testing/seeded-random.ts';
import { encodeFrames, type Frame, frameFlags, frameTypes, resetFrame, windowUpdateFrame } from './frames.ts';
import { settingIds, settingsFrame } from './settings.ts';
import type { Http2Stream } from './stream.ts';
import { data, frame, headers, literals, RawClient, requestFields } from './testing/raw-client.ts';

const { endStream, endHeaders } = frameFlags;
const times = <Item>(length: number, make: (id: number) => Item): Item[] =>
  Array.from({ length }, (_, index) => make(2 * index + 1));

t.test('streams above the limit are refused until another one closes', async (t) => {
  const client = await RawClient.open(t);
  await client.send(...times(5, (id) => headers(id)), resetFrame(1, 'cancel'), headers(11));
  t.same([client.errors, client.streams.map(({ id }) => id)], [['reset 9 refusedStream'], [1, 3, 5, 7, 11]]);
});

const resets: Readonly<Record<string, (id: number) => Frame>> = {
  'the client': (id) => resetFrame(id, 'cancel'),
  'the server, because of an invalid frame': (id) => windowUpdateFrame(id, 0),
};
for (const [by, reset] of Object.entries(resets)) {
  t.test(`running requests are limited even if their streams are reset by ${by}`, async (t) => {
    const client = await RawClient.open(t);
    await client.send(...times(100, (id) => [headers(id), reset(id)]).flat());
    t.same([client.streams.length, client.errors.at(-1)], [20, 'goAway 39 enhanceYourCalm']);
  });
}

t.test('requests whose handlers have ended do not count, whether they succeeded or failed', async (t) => {
  const client = await RawClient.open(t, {
    handle: async ({ id }) => {
      if (id % 4 === 1) throw new Error('broken');
    },
  });
  for (let id = 1; id < 200; id += 2) await client.send(headers(id), resetFrame(id, 'cancel'));
  t.same([client.streams.length, client.errors], [100, []]);
});

t.test('a header block cannot continue without end, not even with empty frames', async (t) => {
  for (const size of [0, 16_384]) {
    const client = await RawClient.open(t);
    const rest = times(40, () => frame(frameTypes.continuation, 1, Buffer.alloc(size)));
    await client.send(frame(frameTypes.headers, 1), ...rest);
    t.same(client.errors, ['goAway 0 enhanceYourCalm']);
  }
});

t.test('too many or too long headers are refused, and the table stays correct', async (t) => {
  const client = await RawClient.open(t);
  const block = (id: number, ...bytes: number[]) =>
    frame(frameTypes.headers, id, [...literals(requestFields), ...bytes], endHeaders);
  const longField = [0x40, 1, 0x61, 0x7f, 0x81, 0x0f, ...Buffer.alloc(2048, 'x')];
  const [newest, secondNewest] = [0x80 + 62, 0x80 + 63];
  await client.send(
    block(1, ...longField, ...times(20, () => newest)),
    block(3, ...times(60, () => 0x80 + 19), 0x40, 1, 0x62, 1, 0x63),
    block(5, newest, secondNewest),
  );
  for (const id of [1, 3]) {
    t.match(String(client.framesOf(frameTypes.headers, id)[0]?.payload), /\b431\b/);
    t.match(String(client.bodyOf(id)), 'too large');
  }
  t.match(client.streams[0]?.head.headers, { a: /^x{2048}$/, b: /^c$/ });
});

t.test('the server stops reading from a client that does not read the replies to its frames', async (t) => {
  for (const [rounds, atOnce] of [
    [200, 1_000],
    [1_000, 1],
  ] as const) {
    const client = await RawClient.open(t);
    client.setReading(false);
    const pings = times(atOnce, () => frame(frameTypes.ping, 0, Buffer.alloc(8)));
    for (let round = 0; round < rounds; round += 1) await client.send(...pings);
    t.ok(client.socket.isPaused() && client.socket.writableLength < 2_200_000);
    client.setReading(true);
    await client.send();
    t.equal(client.framesOf(frameTypes.ping, 0).length, rounds * atOnce);
  }
});

t.test('a body in frames of one byte does not keep the memory of these frames', async (t) => {
  const client = await RawClient.open(t);
  await client.send(headers(1));
  for (let round = 0; round < 60; round += 1) await client.send(...times(1_000, () => data(1, 'x')));
  await client.send(data(1, '', endStream));
  const body = await new Promise<Buffer>((onData) =>
    client.streams[0]?.body.read({ onData, onEnd: () => {} }),
  );
  t.same([String(body), body.buffer.byteLength <= 2 * body.length], ['x'.repeat(60_000), true]);
});

const noWindow = settingsFrame([[settingIds.initialWindowSize, 0]]);

t.test('headers count for the connection while their answers wait', async (t) => {
  const handle = async (stream: Http2Stream) => stream.end(Buffer.from('answer'));
  const client = await RawClient.open(t, { handle, limits: { maxOpenHeaderBytes: 300 } });
  await client.send(noWindow);
  for (const id of [1, 3, 5]) await client.send(headers(id, requestFields, endStream));
  await client.send(windowUpdateFrame(1, 6), headers(7, requestFields, endStream));
  t.same([client.errors, client.streams.map(({ id }) => id)], [['reset 5 refusedStream'], [1, 3, 7]]);
});

t.test('an answer that has not moved for a minute is reset, unless it may stall', async (t) => {
  mock.timers.enable({ apis: ['setTimeout'] });
  t.teardown(() => mock.timers.reset());
  const client = await RawClient.open(t);
  await client.send(noWindow, ...times(3, (id) => headers(id)));
  for (const stream of client.streams) {
    if (stream.id !== 5) stream.limitStalls();
    stream.end(Buffer.from('answer'));
  }
  mock.timers.tick(59_000);
  await client.send(windowUpdateFrame(3, 1), noWindow);
  mock.timers.tick(1_000);
  await client.send();
  t.same(client.errors, ['reset 1 cancel']);
});

t.test('a refused upload may finish, but cannot continue without end', async (t) => {
  mock.timers.enable({ apis: ['setTimeout'] });
  t.teardown(() => mock.timers.reset());
  const client = await RawClient.open(t, { handle: async (stream) => stream.writeHead(204, {}) });
  await client.send(headers(1), headers(3));
  t.equal(client.framesOf(frameTypes.windowUpdate, 1).length, 1);
  for (let round = 0; round < 20; round += 1) {
    await client.send(data(1, 'x', round === 19 ? endStream : 0), ...times(1_000, () => data(3, '')));
    mock.timers.tick(500);
  }
  t.same(client.errors, ['reset 3 none']);
});

async function echo(stream: Http2Stream): Promise<void> {
  stream.writeHead(200, {});
  for await (const piece of stream.body.open()) stream.write(piece as Buffer);
  stream.end();
}

t.test('damaged conversations end as errors of the client, and never as faults of the server', async (t) => {
  const valid = encodeFrames([
    settingsFrame([[settingIds.initialWindowSize, 4]]),
    frame(frameTypes.headers, 1, Buffer.from('8286418cf1e3c2e5f23a6ba0ab90f4ff', 'hex')),
    frame(frameTypes.continuation, 1, [0x84], endHeaders),
    frame(frameTypes.data, 1, [1, 65, 66, 0], frameFlags.padded),
    frame(frameTypes.headers, 3, [0x3f, 0x61, 0x83, 0x87, 0x84, 0xbe, 0x5c, 1, 0x35], endHeaders),
    data(3, 'hello', endStream),
    windowUpdateFrame(3, 9),
    headers(1, [['a', 'b']], endStream),
    resetFrame(3, 'cancel'),
    frame(frameTypes.ping, 0, Buffer.alloc(8)),
  ]);
  const random = seededRandom(1);
  const below = (limit: number): number => Math.floor(random() * limit);
  const outcomes = new Set<string>();
  for (let round = 0; round < 5_000; round += 1) {
    const bytes = Buffer.from(valid);
    for (let left = 1 + below(3); left > 0; left -= 1)
      bytes[below(bytes.length)] = below(round % 2 ? 256 : 10);
    const client = await RawClient.open(t, { handle: echo });
    await client.sendBytes(bytes);
    outcomes.add(client.errors.find((error) => error.startsWith('goAway'))?.split(' ')[2] ?? 'open');
    client.socket.destroy();
  }
  outcomes.delete('none');
  t.same([...outcomes].sort(), ['compression', 'flowControl', 'frameSize', 'open', 'protocol']);
});
