/** Keeps downloads in the cache under their digests, and remembers the digests of tags for `--offline`. */
import { createHash } from 'node:crypto';
import { createWriteStream, existsSync } from 'node:fs';
import { mkdir, readFile } from 'node:fs/promises';
import path from 'node:path';
import { pipeline } from 'node:stream/promises';
import { BuildError } from '../../base/build-error.ts';
import { type Cache, cacheKey } from '../../base/cache/cache.ts';
import { replaceFile, replaceWith } from '../../base/cache/replace-file.ts';

export interface Part {
  readonly digest: string;
  readonly size: number;
}

export function blobFile(cache: Cache, digest: string): string {
  return path.join(cache.directory, 'pulled', digest.replace(':', '-'));
}

export function hasBlob(cache: Cache, digest: string): boolean {
  return existsSync(blobFile(cache, digest));
}

/** Stores nothing unless the bytes have the digest. */
export async function storeBlob(
  cache: Cache,
  { digest, size }: Part,
  source: AsyncIterable<Buffer> | Iterable<Buffer>,
): Promise<void> {
  async function* checked(): AsyncGenerator<Buffer> {
    const hash = createHash('sha256');
    let left = size;
    for await (const piece of source) {
      hash.update(piece);
      left -= piece.length;
      if (left < 0) break;
      yield piece;
    }
    if (left !== 0 || digest !== `sha256:${hash.digest('hex')}`)
      throw new BuildError(
        'registry',
        `the download of ${digest} is damaged: try again, or push it to the registry again.`,
      );
  }
  const file = blobFile(cache, digest);
  await mkdir(path.dirname(file), { recursive: true });
  await replaceWith(file, (hidden) =>
    pipeline(checked(), createWriteStream(hidden, { flush: true, mode: 0o600 })),
  );
}

export function rememberTag(cache: Cache, name: string, digest: string): Promise<void> {
  return replaceFile(tagFile(cache, name), digest);
}

export function recallTag(cache: Cache, name: string): Promise<string> {
  return readFile(tagFile(cache, name), 'utf8').catch(() => Promise.reject(notCached()));
}

export function notCached(): BuildError {
  return new BuildError('offline', 'it is not in the cache: build once without --offline.');
}

function tagFile(cache: Cache, name: string): string {
  return blobFile(cache, `tag:${cacheKey(name)}`);
}
