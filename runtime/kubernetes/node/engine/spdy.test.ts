import t from 'tap';
import { SpdyReader, spdyData } from './spdy.ts';

t.test('SpdyReader finds frames in pieces of any size', async (t) => {
  const texts = ['a', 'b'.repeat(30), 'cd', 'e'.repeat(9)];
  const bytes = Buffer.concat(texts.map((text) => spdyData(1, Buffer.from(text))));
  for (let size = 1; size <= bytes.length; size += 1) {
    const reader = new SpdyReader();
    const found: string[] = [];
    for (let at = 0; at < bytes.length; at += size)
      for (const frame of reader.read(bytes.subarray(at, at + size)))
        if (frame.kind === 'data') found.push(frame.bytes.toString());
    t.same(found, texts);
  }
});
