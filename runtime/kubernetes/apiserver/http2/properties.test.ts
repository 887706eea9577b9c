/** Seeded property tests of the frame reader and of whole connections. */

import t from 'tap';
import { fc } from '../../../testing/fast-check.ts';
import { FrameReader } from './frame-reader.ts';
import {
  encodeFrames,
  type Frame,
  frameFlags,
  frameTypes,
  preface,
  resetFrame,
  windowUpdateFrame,
} from './frames.ts';
import { settingIds, settingsFrame } from './settings.ts';
import type { Http2Stream } from './stream.ts';
import { data, frame, headers, RawClient, requestFields } from './testing/raw-client.ts';

t.setTimeout(120_000);

const streamIds = [1, 3, 5];
const id = fc.constantFrom(...streamIds);
const ending = fc.constantFrom(0, frameFlags.endStream);
const wellFormed: fc.Arbitrary<Frame> = fc.oneof(
  fc.tuple(id, fc.string(), ending).map((values) => data(...values)),
  id.map((streamId) => headers(streamId, [['a', 'b']], frameFlags.endStream)),
  id.map((streamId) => resetFrame(streamId, 'cancel')),
  fc.tuple(id, fc.nat()).map((values) => windowUpdateFrame(...values)),
  fc.nat(8).map((bytes) => settingsFrame([[settingIds.initialWindowSize, bytes]])),
  fc.constant(frame(frameTypes.ping, 0, Buffer.alloc(8))),
);
const anyFrame = fc
  .tuple(fc.nat(10), fc.nat(9), fc.uint8Array(), fc.nat(255))
  .map((values) => frame(...values));

/** Stream 1 is echoed, stream 3 is answered before its body ends, and the others fail. */
async function handle(stream: Http2Stream): Promise<void> {
  if (stream.id > 3) throw new Error('broken');
  stream.writeHead(200, {});
  if (stream.id === 1) for await (const piece of stream.body.open()) stream.write(piece as Buffer);
  stream.end(Buffer.from('the end'));
}

async function converse(flags: number, frames: readonly Frame[]): Promise<RawClient> {
  const client = await RawClient.open(t, { handle });
  await client.send(...streamIds.map((streamId) => headers(streamId, requestFields, flags)));
  for (const one of frames) await client.send(one);
  await client.send(...streamIds.map((streamId) => resetFrame(streamId, 'cancel')));
  client.socket.destroy();
  return client;
}

t.test('FrameReader finds the same frames however the bytes are split', async (t) => {
  const property = fc.property(fc.array(wellFormed), fc.integer({ min: 1, max: 60 }), (frames, size) => {
    const sent = encodeFrames([settingsFrame([]), ...frames]);
    const bytes = Buffer.concat([preface, sent]);
    const found: Frame[] = [];
    const reader = new FrameReader((one) => void found.push(one));
    for (let at = 0; at < bytes.length; at += size) reader.read(bytes.subarray(at, at + size));
    return encodeFrames(found).equals(sent);
  });
  await t.resolves(fc.assert(property, { numRuns: 1_000 }));
});

t.test('no sequence of frames causes a fault of the server', async (t) => {
  const frames = fc.array(fc.oneof(wellFormed, wellFormed, anyFrame));
  const property = fc.property(ending, frames, async (end, sent) =>
    (await converse(end, sent)).errors.every((error) => !/^goAway \d+ internal/.test(error)),
  );
  await t.resolves(fc.assert(property, { numRuns: 1_000 }));
});

t.test('a connection that stays open gives back all memory of its closed streams', async (t) => {
  const property = fc.property(ending, fc.array(wellFormed), async (end, sent) => {
    const { errors, chargedBytes } = await converse(end, sent);
    fc.pre(!errors.some((error) => error.startsWith('goAway')));
    return chargedBytes === 0;
  });
  await t.resolves(fc.assert(property, { numRuns: 1_000 }));
});
