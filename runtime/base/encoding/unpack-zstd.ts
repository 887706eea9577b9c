/**
 * Unpacks zstd data with any number of frames, as pzstd and `zstd:chunked` write it. Node's decompressor
 * stops after the first frame without an error. So this file finds the end of each frame (RFC 8878, 3.1), and
 * gives each frame its own decompressor.
 */
import { pipeline, Readable } from 'node:stream';
import { createZstdDecompress } from 'node:zlib';

export const zstdMagicBytes = 4;
const frameMagic = 0xfd2fb528;
/** Frames with metadata begin with this number. Its lowest four bits can have any value. */
const skippableMagic = 0x184d2a50;
const maxBlockBytes = 2 ** 17;
/** A block of this type has a single byte, and its size says how often the byte is repeated. */
const repeatedBlock = 1;

export function isZstd(start: Buffer): boolean {
  if (start.length < zstdMagicBytes) return false;
  return start.readUInt32LE() === frameMagic || start.readUInt32LE() >>> 4 === skippableMagic >>> 4;
}

/** @throws an error whose code begins with `ZSTD_` if the data is damaged or incomplete */
export async function* unpackZstd(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<Buffer> {
  const input = openInput(chunks);
  while (await input.has(1)) {
    const magic = await input.take(zstdMagicBytes);
    if (!isZstd(magic)) throw damage('it has data that is not zstd');
    if (magic.readUInt32LE() === frameMagic) {
      // An error of either stream reaches the reader of the result, so the callback has nothing to do.
      yield* pipeline(Readable.from(readFrame(magic, input)), createZstdDecompress(), () => {});
      continue;
    }
    for (let left = (await input.take(4)).readUInt32LE(); left > 0; left -= maxBlockBytes)
      await input.take(Math.min(left, maxBlockBytes));
  }
}

/** Yields the compressed bytes of one frame. */
async function* readFrame(magic: Buffer, { take }: Input): AsyncGenerator<Buffer> {
  const descriptor = await take(1);
  const flags = descriptor.readUInt8();
  const windowBytes = (flags & 0x20) === 0 ? 1 : 0;
  const dictionaryBytes = [0, 1, 2, 4][flags & 3]!;
  const contentSizeBytes = [1 - windowBytes, 2, 4, 8][flags >> 6]!;
  const checksumBytes = (flags & 4) === 0 ? 0 : 4;
  yield Buffer.concat([magic, descriptor, await take(windowBytes + dictionaryBytes + contentSizeBytes)]);
  for (let isLast = false; !isLast;) {
    const header = await take(3);
    const bits = header.readUIntLE(0, 3);
    isLast = (bits & 1) === 1;
    const sizeBytes = ((bits >> 1) & 3) === repeatedBlock ? 1 : bits >> 3;
    yield Buffer.concat([header, await take(sizeBytes + (isLast ? checksumBytes : 0))]);
  }
}

interface Input {
  /** Whether at least this many bytes are left. */
  readonly has: (count: number) => Promise<boolean>;
  readonly take: (count: number) => Promise<Buffer>;
}

function openInput(chunks: AsyncIterable<Uint8Array>): Input {
  const iterator = chunks[Symbol.asyncIterator]();
  let waiting = Buffer.alloc(0);
  const has = async (count: number): Promise<boolean> => {
    while (waiting.length < count) {
      const { value, done } = await iterator.next();
      if (done) return false;
      waiting = Buffer.concat([waiting, value]);
    }
    return true;
  };
  const take = async (count: number): Promise<Buffer> => {
    if (!(await has(count))) throw damage('unexpected end of file');
    const taken = waiting.subarray(0, count);
    waiting = waiting.subarray(count);
    return taken;
  };
  return { has, take };
}

function damage(message: string): Error {
  return Object.assign(new Error(message), { code: 'ZSTD_error_corruption_detected' });
}
