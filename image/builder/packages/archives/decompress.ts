/** Decompresses downloads in this process, so that the host needs no program for it. */
import path from 'node:path';
import { setImmediate } from 'node:timers/promises';
import { promisify } from 'node:util';
import { gunzip, zstdDecompress } from 'node:zlib';

/** @param name its extension selects the format. Other extensions than those below mean no compression. */
export async function decompress(name: string, bytes: Buffer): Promise<Buffer> {
  switch (path.extname(name)) {
    case '.xz':
      return decompressXz(bytes);
    case '.gz':
    case '.tgz':
      return promisify(gunzip)(bytes);
    case '.zst':
      return promisify(zstdDecompress)(bytes);
    default:
      return bytes;
  }
}

async function decompressXz(bytes: Buffer): Promise<Buffer> {
  const { XzReadableStream } = (await import('xz-decompress')).default;
  const pieces: Uint8Array[] = [];
  for await (const piece of new XzReadableStream(ReadableStream.from([bytes]))) {
    pieces.push(piece);
    // Let timers run, because they refresh the locks of the cache.
    await setImmediate();
  }
  return Buffer.concat(pieces);
}
