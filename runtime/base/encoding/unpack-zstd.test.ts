import { randomBytes } from 'node:crypto';
import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { constants, zstdCompressSync } from 'node:zlib';
import t from 'tap';
import { unpackZstd } from './unpack-zstd.ts';

const skippable = Buffer.from('532a4d1802000000abcd', 'hex');
const withChecksum = { params: { [constants.ZSTD_c_checksumFlag]: 1 } };

function unpack(bytes: Buffer, chunkBytes = 1): Promise<Buffer> {
  const length = Math.ceil(bytes.length / chunkBytes);
  const chunks = Array.from({ length }, (_, index) =>
    bytes.subarray(index * chunkBytes, (index + 1) * chunkBytes),
  );
  return buffer(unpackZstd(Readable.from(chunks)));
}

t.test('unpackZstd unpacks all frames, and skips frames with metadata', async (t) => {
  const parts = [
    Buffer.from('a'),
    Buffer.alloc(0),
    Buffer.alloc(2 ** 22),
    randomBytes(300_000),
    Buffer.alloc(999, 'abc'),
  ];
  for (const options of [{}, withChecksum]) {
    const packed = Buffer.concat(parts.flatMap((part) => [skippable, zstdCompressSync(part, options)]));
    for (const chunkBytes of [997, packed.length])
      t.ok((await unpack(packed, chunkBytes)).equals(Buffer.concat(parts)));
  }
});

t.test('unpackZstd refuses incomplete and damaged data', async (t) => {
  const frame = zstdCompressSync('some text', withChecksum);
  const cut = Array.from({ length: frame.length - 1 }, (_, index) => frame.subarray(0, index + 1));
  for (const rest of [...cut, Buffer.from('other data'), Buffer.from(frame).fill(0, frame.length - 4)])
    await t.rejects(unpack(Buffer.concat([frame, rest])), { code: /^ZSTD_/ });
});
