/** Tests the rules of RFC 9113 frame by frame. The numbers are its sections. */

import { text } from 'node:stream/consumers';
import { setTimeout as delay } from 'node:timers/promises';
import t from 'tap';
import { until } from '../../../testing/until.ts';
import {
  encodeFrames,
  type Frame,
  frameFlags,
  frameTypes,
  goAwayFrame,
  preface,
  resetFrame,
  windowUpdateFrame,
} from './frames.ts';
import { settingIds, settingsFrame } from './settings.ts';
import type { Http2Stream } from './stream.ts';
import {
  data,
  frame,
  headers,
  literals,
  type Pairs,
  RawClient,
  requestFields,
} from './testing/raw-client.ts';

const { endStream, endHeaders, padded, priority, ack } = frameFlags;
const zeros = (length: number): Buffer => Buffer.alloc(length);
const ping = frame(frameTypes.ping, 0, Buffer.from('12345678'));
const unfinished = frame(frameTypes.headers, 3, literals(requestFields));

/** Each is sent while stream 1 is open. */
const connectionErrors: readonly (readonly [string, string, ...Frame[]])[] = [
  ['4.2: a frame above the size limit', 'frameSize', data(1, zeros(16_385))],
  ['4.3: an invalid header block', 'compression', frame(frameTypes.headers, 3, [0x80], endHeaders)],
  ['4.3: another frame within a header block', 'protocol', unfinished, ping],
  ['4.3: an unknown frame within a header block', 'protocol', unfinished, frame(99, 3)],
  [
    '4.3: a header block continued on another stream',
    'protocol',
    unfinished,
    frame(frameTypes.continuation, 1),
  ],
  ['5.1: DATA on an idle stream', 'protocol', data(3, 'x')],
  ['5.1: RST_STREAM on an idle stream', 'protocol', resetFrame(3, 'cancel')],
  ['5.1: WINDOW_UPDATE on an idle stream', 'protocol', windowUpdateFrame(3, 1)],
  ['5.1.1: a stream with an even number', 'protocol', headers(2)],
  ['5.1.1: a stream that is opened again', 'protocol', resetFrame(1, 'cancel'), headers(1)],
  ['6.1: DATA on stream 0', 'protocol', data(0, 'x')],
  ['6.1: padding longer than its frame', 'protocol', frame(frameTypes.data, 1, [2, 0], padded)],
  ['6.1: a padded frame without payload', 'frameSize', frame(frameTypes.data, 1, [], padded)],
  ['6.2: HEADERS on stream 0', 'protocol', headers(0)],
  ['6.2: HEADERS too short for a priority', 'frameSize', frame(frameTypes.headers, 3, [0], priority)],
  ['6.3: PRIORITY on stream 0', 'protocol', frame(frameTypes.priority, 0, zeros(5))],
  ['6.3: PRIORITY of a wrong size', 'frameSize', frame(frameTypes.priority, 1, zeros(4))],
  ['6.4: RST_STREAM on stream 0', 'protocol', resetFrame(0, 'cancel')],
  ['6.4: RST_STREAM of a wrong size', 'frameSize', frame(frameTypes.reset, 1, zeros(3))],
  ['6.5: SETTINGS on a stream', 'protocol', frame(frameTypes.settings, 1)],
  ['6.5: SETTINGS of a wrong size', 'frameSize', frame(frameTypes.settings, 0, zeros(5))],
  ['6.5: an acknowledgement with settings', 'frameSize', frame(frameTypes.settings, 0, zeros(6), ack)],
  ['6.5.2: ENABLE_PUSH of 2', 'protocol', settingsFrame([[settingIds.enablePush, 2]])],
  ['6.5.2: a frame size that is too small', 'protocol', settingsFrame([[settingIds.maxFrameSize, 16_383]])],
  ['6.5.2: a frame size that is too large', 'protocol', settingsFrame([[settingIds.maxFrameSize, 2 ** 24]])],
  [
    '6.5.2: a window that is too large',
    'flowControl',
    settingsFrame([[settingIds.initialWindowSize, 2 ** 31]]),
  ],
  ['6.6: PUSH_PROMISE', 'protocol', frame(frameTypes.pushPromise, 1, zeros(4))],
  ['6.7: PING on a stream', 'protocol', { ...ping, streamId: 1 }],
  ['6.7: PING of a wrong size', 'frameSize', frame(frameTypes.ping, 0, zeros(6))],
  ['6.8: GOAWAY on a stream', 'protocol', frame(frameTypes.goAway, 1, zeros(8))],
  ['6.9: a window that grows by 0', 'protocol', windowUpdateFrame(0, 0)],
  ['6.9: WINDOW_UPDATE of a wrong size', 'frameSize', frame(frameTypes.windowUpdate, 0, zeros(3))],
  ['6.9.1: a window that overflows', 'flowControl', windowUpdateFrame(0, 2 ** 31 - 1)],
  [
    '6.9.2: settings that make a window overflow',
    'flowControl',
    windowUpdateFrame(1, 1),
    settingsFrame([[settingIds.initialWindowSize, 2 ** 31 - 1]]),
  ],
  ['6.10: CONTINUATION without HEADERS', 'protocol', frame(frameTypes.continuation, 1, [], endHeaders)],
];

for (const [name, code, ...frames] of connectionErrors) {
  t.test(`${name} ends the connection`, async (t) => {
    const client = await RawClient.open(t);
    await client.send(headers(1));
    const closes: boolean[] = [];
    (client.streams[0] as Http2Stream).onClose = (isAnswered) => closes.push(isAnswered);
    await client.send(...frames);
    t.same([client.errors, closes, client.socket.writableEnded], [[`goAway 1 ${code}`], [false], true]);
  });
}

const withField = (name: string, value: string): Frame => headers(1, [...requestFields, [name, value]]);
const without = (name: string): Pairs => requestFields.filter(([other]) => other !== name);
const ofLength = (length: string): Frame => withField('content-length', length);
const windowOfData = Array.from({ length: 4 }, () => data(1, zeros(16_384)));

const streamErrors: readonly (readonly [string, string, ...Frame[]])[] = [
  ['5.1: DATA after the end', 'streamClosed', headers(1, requestFields, endStream), data(1, 'x')],
  ['5.1: HEADERS after the end', 'streamClosed', headers(1, requestFields, endStream), headers(1)],
  ['6.9: a window that grows by 0', 'protocol', headers(1), windowUpdateFrame(1, 0)],
  ['6.9.1: a window that overflows', 'flowControl', headers(1), windowUpdateFrame(1, 2 ** 31 - 1)],
  ['6.9.1: DATA beyond the window', 'flowControl', headers(1), ...windowOfData, data(1, 'x')],
  ['8.1: trailers that do not end the stream', 'protocol', headers(1), headers(1, [['a', 'b']])],
  ['8.1: a pseudo-header in trailers', 'protocol', headers(1), headers(1, requestFields, endStream)],
  ['8.1.1: a body longer than announced', 'protocol', ofLength('1'), data(1, 'xy')],
  ['8.1.1: a body shorter than announced', 'protocol', ofLength('3'), data(1, 'xy', endStream)],
  ['8.1.1: a missing body', 'protocol', { ...ofLength('3'), flags: endHeaders | endStream }],
  ['8.1.1: a length that is no number', 'protocol', ofLength('-1')],
  [
    '8.1.1: two lengths',
    'protocol',
    headers(1, [...requestFields, ['content-length', '1'], ['content-length', '2']]),
  ],
  ['8.2.1: a name in upper case', 'protocol', withField('Accept', 'x')],
  ['8.2.1: a name with a space', 'protocol', withField('a b', 'x')],
  ['8.2.1: an empty name', 'protocol', withField('', 'x')],
  ['8.2.1: a name that ends with a line break', 'protocol', withField('a\n', 'x')],
  ['8.2.1: a value with a line break', 'protocol', withField('a', 'x\r\nx-remote-user: admin')],
  ['8.2.1: a value with NUL', 'protocol', withField('a', 'x\0')],
  ['8.2.2: a header of the connection', 'protocol', withField('transfer-encoding', 'chunked')],
  ['8.2.2: TE other than trailers', 'protocol', withField('te', 'gzip')],
  ['8.3: an unknown pseudo-header', 'protocol', withField(':status', '200')],
  ['8.3: a repeated pseudo-header', 'protocol', withField(':path', '/other')],
  ['8.3: a pseudo-header after a header', 'protocol', headers(1, [['a', 'b'], ...requestFields])],
  ['8.3.1: no method', 'protocol', headers(1, without(':method'))],
  ['8.3.1: a method with a space', 'protocol', headers(1, [[':method', 'GET /x'], ...without(':method')])],
  ['8.3.1: no scheme', 'protocol', headers(1, without(':scheme'))],
  ['8.3.1: no path', 'protocol', headers(1, without(':path'))],
  ['8.3.1: a relative path', 'protocol', headers(1, [[':path', 'x'], ...without(':path')])],
  ['8.3.1: a path with a space', 'protocol', headers(1, [[':path', '/x HTTP/1.1'], ...without(':path')])],
  ['8.5: CONNECT with a path', 'protocol', headers(1, [[':method', 'CONNECT'], ...without(':method')])],
];

for (const [name, code, ...frames] of streamErrors) {
  t.test(`${name} resets only the stream`, async (t) => {
    const client = await RawClient.open(t);
    await client.send(...frames, data(1, 'late'), headers(1, [['a', 'b']], endStream), headers(3));
    t.same([client.errors, client.streams.at(-1)?.id], [[`reset 1 ${code}`], 3]);
  });
}

t.test('3.4: a connection must begin with the preface and SETTINGS', async (t) => {
  for (const start of [Buffer.from('GET '), Buffer.concat([preface, encodeFrames([ping])])])
    t.same((await RawClient.open(t, { start })).errors, ['goAway 0 protocol']);
});

t.test('a request with all optional parts is understood, even if it arrives byte by byte', async (t) => {
  const block = literals([...requestFields, ['te', 'trailers'], ['content-length', '5']]);
  const bytes = encodeFrames([
    settingsFrame([[99, 1]]),
    frame(99, 0, zeros(3)),
    frame(frameTypes.priority, 1, zeros(5)),
    frame(frameTypes.headers, 1, [2, ...zeros(5), ...block.subarray(0, 7), 0, 0], padded | priority),
    frame(frameTypes.continuation, 1),
    frame(frameTypes.continuation, 1, block.subarray(7), endHeaders),
    frame(frameTypes.data, 1, [3, ...Buffer.from('he'), 0, 0, 0], padded),
    data(1, ''),
    data(2 ** 31 + 1, 'llo'),
    headers(1, [['checksum', '1']], endStream),
    { ...ping, flags: ack },
    ping,
  ]);
  const client = await RawClient.open(t, { start: zeros(0) });
  for (const byte of [...preface, ...bytes]) await client.sendBytes(Buffer.of(byte));
  t.same(client.errors, []);
  t.equal(await text((client.streams[0] as Http2Stream).body.open()), 'hello');
  t.same(client.framesOf(frameTypes.ping, 0), [{ ...ping, flags: ack }]);
  t.match(client.framesOf(frameTypes.settings, 0), [{ flags: 0 }, { flags: ack }]);
});

t.test('repeated headers are joined, and no name has a special meaning for the object', async (t) => {
  const client = await RawClient.open(t);
  const names = ['accept', 'cookie', 'authorization', '__proto__'];
  const fields = names.flatMap(
    (name): Pairs => [
      [name, ' a\t'],
      [name, '\xc3\xa0'],
    ],
  );
  await client.send(headers(1, [...requestFields, ...fields]));
  const { head } = client.streams[0] as Http2Stream;
  t.same(
    names.map((name) => head.headers[name]),
    ['a, \xc3\xa0', 'a; \xc3\xa0', 'a', 'a, \xc3\xa0'],
  );
  t.same(head.rawHeaders.slice(6, 10), ['accept', 'a', 'accept', '\xc3\xa0']);
});

t.test('6.8: close finishes the running requests, and ignores later ones', async (t) => {
  const client = await RawClient.open(t);
  await client.send(headers(1));
  client.connection.close();
  await client.send(headers(3), data(3, 'late'), data(1, 'x', endStream));
  t.same([client.errors, client.streams.length, client.socket.writableEnded], [['goAway 1 none'], 1, false]);
  client.streams[0]?.writeHead(200, {});
  client.streams[0]?.end(Buffer.from('done'));
  await client.send();
  t.same([String(client.bodyOf(1)), client.socket.writableEnded], ['done', true]);
});

t.test("6.8: the client's GOAWAY closes an idle connection", async (t) => {
  const client = await RawClient.open(t);
  await client.send(goAwayFrame(0, 'none', ''));
  t.ok(client.socket.writableEnded);
});

t.test('streams close when the client disconnects', async (t) => {
  for (const disconnect of ['end', 'destroy']) {
    const client = await RawClient.open(t);
    await client.send(headers(1));
    const stream = client.streams[0] as Http2Stream;
    const reader = stream.body.open();
    const closed = new Promise((resolve) => (stream.onClose = resolve));
    if (disconnect === 'end') client.socket.push(null);
    else client.socket.destroy();
    t.same([await closed, reader.destroyed, reader.readableEnded], [false, true, false]);
  }
});

t.test('an idle connection is closed, but not one that still waits for an answer', async (t) => {
  const limits = { idleMilliseconds: 50 };
  const start = Buffer.concat([preface, encodeFrames([settingsFrame([]), headers(1)])]);
  const waiting = await RawClient.open(t, { limits, start });
  const silent = await RawClient.open(t, { limits, start: zeros(0) });
  await until('the silent connection is closed', () => silent.socket.writableEnded);
  t.same(waiting.errors, []);
  await waiting.send(resetFrame(1, 'cancel'));
  await until('the other connection is closed', () => waiting.socket.writableEnded);
  t.same(waiting.errors, ['goAway 1 none']);
});

t.test('a client that has broken the protocol is disconnected, even if it keeps its end open', async (t) => {
  const client = await RawClient.open(t, { start: Buffer.from('nonsense') });
  await t.resolves(until('the socket is closed', () => client.socket.destroyed));
});

t.test('a closed connection keeps its socket for as long as the client shows that it reads', async (t) => {
  const client = await RawClient.open(t, { limits: { idleMilliseconds: 200 } });
  client.connection.close();
  const updates = setInterval(() => void client.send(windowUpdateFrame(0, 1)), 10);
  await delay(500);
  clearInterval(updates);
  t.notOk(client.socket.destroyed);
  await until('the socket is closed', () => client.socket.destroyed);
});
