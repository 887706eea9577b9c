import { PassThrough } from 'node:stream';
import t from 'tap';
import { acceptKey, dataFrame, WebSocketReader } from './websocket.ts';
import { readMessagesOf } from './websocket-peer.ts';

/** Creates a masked frame, as clients send it. */
function clientFrame(firstByte: number, content: Buffer): Buffer {
  const unmasked = dataFrame(content);
  const header = Buffer.from(unmasked.subarray(0, unmasked.length - content.length));
  header[0] = firstByte;
  header[1]! |= 0x80;
  const mask = Buffer.from([1, 2, 3, 4]);
  return Buffer.concat([header, mask, content.map((byte, index) => byte ^ mask[index % 4]!)]);
}

t.test('acceptKey returns the value of the example in RFC 6455', async (t) => {
  t.equal(acceptKey('dGhlIHNhbXBsZSBub25jZQ=='), 's3pPLMBiTxaQ9kYGzzhZRbK+xOo=');
});

t.test('WebSocketReader finds messages of every length, in pieces of any size', async (t) => {
  const contents = [0, 1, 125, 126, 65_535, 65_536].map((length) => Buffer.alloc(length, 'a'));
  const bytes = Buffer.concat(contents.map((content) => clientFrame(0x82, content)));
  for (const size of [7, 4096, bytes.length]) {
    const reader = new WebSocketReader();
    const found: Buffer[] = [];
    for (let at = 0; at < bytes.length; at += size) {
      for (const message of reader.read(bytes.subarray(at, at + size))) {
        if (message.kind === 'data') found.push(message.bytes);
      }
    }
    t.same(
      found.map((message) => message.length),
      contents.map((content) => content.length),
    );
    t.ok(Buffer.concat(found).equals(Buffer.concat(contents)));
  }
});

t.test('WebSocketReader joins the frames of a message, also with a ping between them', async (t) => {
  const frames = [clientFrame(0x02, Buffer.from('one ')), clientFrame(0x89, Buffer.from('?'))];
  const end = clientFrame(0x80, Buffer.from('two'));
  t.same(new WebSocketReader().read(Buffer.concat([...frames, end, clientFrame(0x88, Buffer.alloc(0))])), [
    { kind: 'ping', bytes: Buffer.from('?') },
    { kind: 'data', bytes: Buffer.from('one two') },
    { kind: 'close' },
  ]);
});

t.test('WebSocketReader refuses frames without a mask, and messages that are too large', async (t) => {
  t.throws(() => new WebSocketReader().read(dataFrame(Buffer.from('hello'))), /must mask/);
  const large = clientFrame(0x02, Buffer.alloc(3 * 1024 * 1024));
  const reader = new WebSocketReader();
  t.same(reader.read(large), []);
  t.throws(() => reader.read(large), /more than 4194304 bytes/);
});

t.test('WebSocketReader keeps nothing of empty frames, and refuses long pings', async (t) => {
  const reader = new WebSocketReader();
  reader.read(Buffer.concat(Array(10_000).fill(clientFrame(0x00, Buffer.alloc(0)))));
  t.equal(reader.heldBytes, 0);
  t.throws(() => reader.read(clientFrame(0x89, Buffer.alloc(126))), /control frame/);
});

t.test('readMessagesOf piles up no answers to pings, and reports what it holds', async (t) => {
  const client = new PassThrough({ highWaterMark: 1000 });
  let held = 0;
  const read = readMessagesOf(client, (bytes) => (held += bytes));
  for (let count = 1; count <= 5_000; count += 1) read(clientFrame(0x89, Buffer.from(`ping ${count}`)));
  t.ok(client.writableLength < 2_000);
  for await (const piece of client) if (String(piece).endsWith('ping 5000')) break;
  read(clientFrame(0x02, Buffer.alloc(100_000)));
  t.equal(held, 100_000);
  read(clientFrame(0x80, Buffer.alloc(0)));
  read(clientFrame(0x82, Buffer.alloc(1)));
  t.equal(held, 1);
});
