/** Searches every layer of a complete image, so that it also finds the files that a later layer deletes. */
import { createWriteStream } from 'node:fs';
import path from 'node:path';
import { pipeline } from 'node:stream/promises';
import { type Content, piecesOf } from '../../../runtime/base/image-archive/content.ts';
import { messageOf } from '../../../runtime/base/message-of.ts';
import type { Architecture } from '../../base/architecture.ts';
import { type Cache, cached, cacheKey } from '../../base/cache/cache.ts';
import { temporaryDirectory } from '../../base/cache/temporary.ts';
import { applyArchive } from '../../base/file-tree/apply-archive.ts';
import { newDirectory } from '../../base/file-tree/file-tree.ts';
import { chooseImage } from '../containers/choose-image.ts';
import { decompressorOf, type OciLayout, partOf, problem } from '../containers/oci-layout.ts';
import type { OwnerSecrets } from './owner-secrets.ts';
import { findInStream, findInTree, refusal, type SecretSearch } from './require-no-secrets.ts';

const advice =
  'Build the image without it, for example with a line in .dockerignore. Deleting it in a later step is not enough';

/** The cache remembers that an image has passed with these secrets. @throws BuildError */
export async function requireNoSecretsInImage(
  layout: OciLayout,
  { secrets, architecture, cache }: { secrets: OwnerSecrets; architecture: Architecture; cache: Cache },
): Promise<void> {
  const { config, layers } = await chooseImage(layout, architecture);
  const digests = [config, ...(layers ?? [])].map(({ digest }) => digest);
  await cached(cache, 'searched-images', cacheKey([digests, secrets.digest]), async () => {
    for (const digest of digests)
      await requireNoSecretsInPart(secrets.all, partOf(layout, digest), { name: layout.path, cache });
  });
}

/** @param part a layer, or the configuration of an image with its variables and history */
export async function requireNoSecretsInPart(
  search: SecretSearch,
  part: Content,
  { name, cache }: { readonly name: string; readonly cache: Cache },
): Promise<void> {
  let found: string | undefined;
  await pipeline(piecesOf(part), decompressorOf(part), async (pieces: AsyncIterable<Uint8Array>) => {
    found = await findInStream(search, pieces);
  }).catch((cause) => {
    // A search that has found something closes the stream early.
    if (found === undefined)
      throw problem(name, `a layer cannot be unpacked: ${messageOf(cause)}`, { cause });
  });
  if (found === undefined) return;
  throw refusal(
    `the image ${name}`,
    (await findFile(search, part, cache)) ?? `${found} in its settings`,
    advice,
  );
}

/** Unpacks the layer only now, to name the file. */
async function findFile(search: SecretSearch, part: Content, cache: Cache): Promise<string | undefined> {
  await using work = await temporaryDirectory(cache, 'building');
  const [file, root] = [path.join(work.directory, 'layer.tar'), newDirectory()];
  try {
    await pipeline(piecesOf(part), decompressorOf(part), createWriteStream(file));
    applyArchive(root, file, { keepsDirectoryLinks: false });
  } catch {
    // The configuration is no archive.
    return undefined;
  }
  return await findInTree(search, root);
}
