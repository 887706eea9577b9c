/** Decompresses an image's archive into the cache, because every build reads its digest again. */
import { createWriteStream } from 'node:fs';
import path from 'node:path';
import { pipeline } from 'node:stream/promises';
import { compressionOf, decompress } from '../../../runtime/base/image-archive/compression.ts';
import { contentOfFile } from '../../../runtime/base/image-archive/content.ts';
import { type Cache, cached } from '../../base/cache/cache.ts';
import { sha256OfFile } from '../disk/write-disk.ts';

/** Returns the file itself if it is not compressed. */
export async function plainArchive(file: string, cache: Cache): Promise<string> {
  const content = contentOfFile(file);
  const format = compressionOf(content);
  if (format === null) return file;
  const name = 'image.tar';
  const directory = await cached(cache, 'image-archives', await sha256OfFile(file), (output) =>
    pipeline(decompress(content, format), createWriteStream(path.join(output, name))),
  );
  return path.join(directory, name);
}
