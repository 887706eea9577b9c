import { buffer } from 'node:stream/consumers';
import { mock } from 'node:test';
import t, { type Test } from 'tap';
import { until } from '../../../testing/until.ts';
import { frameFlags, frameTypes, resetFrame, windowUpdateFrame } from './frames.ts';
import { settingIds, settingsFrame } from './settings.ts';
import type { Http2Stream } from './stream.ts';
import { data, headers, RawClient, requestFields } from './testing/raw-client.ts';

const { endStream } = frameFlags;
const windowOf = (bytes: number) => settingsFrame([[settingIds.initialWindowSize, bytes]]);

/** Opens the streams 1, 3 and so on, with requests that have no body. */
async function openStreams(t: Test, count: number) {
  const client = await RawClient.open(t);
  await client.send(...Array.from({ length: count }, (_, i) => headers(2 * i + 1, requestFields, endStream)));
  return { client, first: client.streams[0] as Http2Stream };
}

t.test("an answer keeps to the stream's window, even if settings make it negative", async (t) => {
  const { client, first } = await openStreams(t, 1);
  await client.send(windowOf(3));
  let drains = 0;
  first.writeHead(200, {});
  t.equal(first.write(Buffer.from('abcdefgh')), false);
  first.once('drain', () => (drains += 1));
  await client.send(windowOf(1), windowUpdateFrame(1, 3));
  t.same([String(client.bodyOf(1)), drains], ['abcd', 0]);
  await client.send(windowOf(5));
  t.same([String(client.bodyOf(1)), drains], ['abcdefgh', 1]);
  await client.send(windowOf(0));
  first.end();
  await client.send();
  t.match(client.received.at(-1), { type: frameTypes.data, flags: endStream }, 'the end needs no window');
});

t.test("answers keep to the connection's window, and take turns", async (t) => {
  const { client } = await openStreams(t, 3);
  await client.send(windowOf(1_000_000));
  for (const stream of client.streams) {
    stream.writeHead(200, {});
    stream.end(Buffer.alloc(100_000, stream.id));
  }
  const lengths = () => [1, 3, 5].map((id) => client.bodyOf(id).length);
  await client.send();
  t.same(lengths(), [65_535, 0, 0]);
  await client.send(windowUpdateFrame(0, 10), windowUpdateFrame(0, 20), windowUpdateFrame(0, 30));
  t.same(lengths(), [65_545, 20, 30]);
  await client.send(resetFrame(3, 'cancel'), windowUpdateFrame(0, 1_000_000));
  t.same(lengths(), [100_000, 20, 100_000]);
  t.ok(client.received.every(({ payload }) => payload.length <= 16_384));
});

t.test('what many streams write in one tick needs one write to the socket', async (t) => {
  const { client } = await openStreams(t, 4);
  const writes = t.capture(client.socket, 'write', client.socket.write);
  for (const stream of client.streams) {
    stream.writeHead(200, {});
    stream.write(Buffer.from('event'));
  }
  await client.send();
  t.same([writes.calls.length, String(client.bodyOf(7))], [1, 'event']);
});

t.test('an answer waits if the client has a large window but does not read its socket', async (t) => {
  const { client, first } = await openStreams(t, 1);
  await client.send(windowOf(2 ** 30), windowUpdateFrame(0, 2 ** 30));
  client.setReading(false);
  first.writeHead(200, {});
  first.end(Buffer.alloc(5_000_000));
  await client.send();
  t.ok(client.socket.writableLength < 1_100_000);
  client.setReading(true);
  await client.send();
  t.equal(client.bodyOf(1).length, 5_000_000);
});

t.test('a body flows only as fast as the handler reads it', async (t) => {
  const client = await RawClient.open(t);
  const granted = (): number =>
    client
      .framesOf(frameTypes.windowUpdate, 1)
      .reduce((sum, { payload }) => sum + payload.readUInt32BE(0), 0);
  const piece = data(1, Buffer.alloc(16_384, 'x'));
  let sent = 0;
  const fillWindow = async (limit: number): Promise<void> => {
    for (; sent < 65_536 + granted() && sent < limit; sent += 16_384) await client.send(piece);
  };
  await client.send(headers(1));
  await fillWindow(1_000_000);
  t.equal(sent, 65_536);
  const reader = (client.streams[0] as Http2Stream).body.open();
  reader.read(0);
  await client.send();
  await fillWindow(1_000_000);
  t.ok(sent <= 3 * 65_536, 'a reader that stops holds little');
  const all = buffer(reader);
  await client.send();
  await fillWindow(1_000_000);
  await client.send(data(1, '', endStream));
  t.same([(await all).length, sent > 1_000_000, client.errors], [sent, true, []]);
  t.ok(client.framesOf(frameTypes.windowUpdate, 0).length > 1, "the connection's window is returned too");
});

t.test('an answer before the end of its request tells the client to stop sending', async (t) => {
  const client = await RawClient.open(t);
  await client.send(headers(1), data(1, 'x'));
  const stream = client.streams[0] as Http2Stream;
  stream.body.open().destroy();
  await client.send(data(1, 'y'));
  stream.writeHead(413, {});
  stream.end(Buffer.from('too long'));
  await client.send(data(1, 'z'));
  await until('the stream is reset', () => client.errors.length > 0);
  t.same([String(client.bodyOf(1)), client.errors], ['too long', ['reset 1 none']]);
});

t.test('a reset follows an early answer later, and only if the client still needs it', async (t) => {
  mock.timers.enable({ apis: ['setTimeout'] });
  t.teardown(() => mock.timers.reset());
  const client = await RawClient.open(t);
  await client.send(headers(1), headers(3), headers(5), headers(7));
  for (const stream of client.streams.slice(0, 3)) stream.writeHead(204, {});
  client.streams[3]?.fail();
  await client.send(data(1, '', endStream), resetFrame(3, 'cancel'), data(7, '', endStream));
  t.same(client.errors, []);
  mock.timers.tick(100);
  await client.send();
  t.same(client.errors, ['reset 5 none', 'reset 7 internal']);
});

t.test('a handler that fails resets its stream after what it has written', async (t) => {
  const client = await RawClient.open(t, {
    handle: async (stream) => {
      stream.writeHead(200, {});
      stream.write(Buffer.from('half'));
      throw new Error('broken');
    },
  });
  await client.send(headers(1, requestFields, endStream));
  await until('the stream is reset', () => client.errors.length > 0);
  t.same([String(client.bodyOf(1)), client.errors], ['half', ['reset 1 internal']]);
});

t.test('nothing is sent on a stream that the client has reset', async (t) => {
  const { client, first } = await openStreams(t, 1);
  await client.send(resetFrame(1, 'cancel'));
  first.writeHead(200, {});
  first.write(Buffer.from('x'));
  first.end();
  first.reset('internal');
  await client.send();
  t.same(
    client.received.filter(({ streamId }) => streamId === 1),
    [],
  );
});
