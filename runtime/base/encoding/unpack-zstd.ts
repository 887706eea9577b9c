/** Recognizes and unpacks zstd data with any number of frames, as pzstd and `zstd:chunked` write it. */
import { pipeline } from 'node:stream';
import { createZstdDecompress } from 'node:zlib';

export const zstdMagicBytes = 4;
const frameMagic = 0xfd2fb528;
/** Frames with metadata begin with this number. Its lowest four bits can have any value. */
const skippableMagic = 0x184d2a50;
/** Each piece costs a round trip to the thread pool, and the default is only 16 KiB. */
const chunkSize = 256 * 1024;

export function isZstd(start: Buffer): boolean {
  if (start.length < zstdMagicBytes) return false;
  return start.readUInt32LE() === frameMagic || start.readUInt32LE() >>> 4 === skippableMagic >>> 4;
}

/** @throws an error whose code begins with `ZSTD_` if the data is damaged or incomplete */
export async function* unpackZstd(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<Buffer> {
  try {
    // An error of either stream reaches the reader of the result, so the callback has nothing to do.
    yield* pipeline(chunks, createZstdDecompress({ rejectGarbageAfterEnd: true, chunkSize }), () => {});
  } catch (error) {
    const { code = '' } = error as NodeJS.ErrnoException;
    const isDamage = ['Z_BUF_ERROR', 'ERR_TRAILING_JUNK_AFTER_STREAM_END'].includes(code);
    throw isDamage ? Object.assign(error as Error, { code: 'ZSTD_error_corruption_detected' }) : error;
  }
}
