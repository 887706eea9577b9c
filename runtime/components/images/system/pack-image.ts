/**
 * Packs an image of a slot into this node's store. The copy has other digests than the original. So
 * containerd never confuses its layer with a link into the root file system, whose content changes at a boot.
 */

import { createHash, type Hash } from 'node:crypto';
import { pipeline } from 'node:stream/promises';
import { createZstdCompress } from 'node:zlib';
import { readFromHelper } from '../../../base/helper.ts';
import { blobOf, distinct, mediaTypes, ownPlatform } from '../manifest.ts';
import type { ImageSite } from '../site.ts';
import type { ImageParts } from '../store/record.ts';
import type { SlotImage } from './slots.ts';

/** All calls share one upload, so that power cuts leave at most one. */
const upload = 'system';
const chunkSize = 256 * 1024;

/** Calls must not overlap. */
export async function packImage(site: ImageSite, image: SlotImage): Promise<ImageParts> {
  const { blobs } = site;
  const store = async (kind: string, document: object) => {
    const bytes = Buffer.from(JSON.stringify(document));
    await blobs.append(upload, 0, [bytes]);
    await blobs.commit(upload, blobOf(bytes).digest);
    return { mediaType: `application/vnd.oci.image.${kind}.v1+json`, ...blobOf(bytes) };
  };
  await blobs.cancel(upload);
  try {
    const { diffId, ...layer } = await packLayer(site, image);
    const config = await store('config', {
      ...JSON.parse(image.config),
      rootfs: { type: 'layers', diff_ids: [diffId] },
    });
    const manifest = await store('manifest', {
      schemaVersion: 2,
      mediaType: mediaTypes.manifest,
      config,
      layers: [layer],
    });
    return {
      manifests: [manifest.digest],
      blobs: distinct([manifest, config, layer]),
      platforms: [ownPlatform],
    };
  } finally {
    await blobs.cancel(upload);
  }
}

async function packLayer({ blobs, config, signal }: ImageSite, { place }: SlotImage) {
  const [plain, packed] = [createHash('sha256'), createHash('sha256')];
  const archive = readFromHelper({ operation: 'archiveImage', ...place }, config().containers.helper, signal);
  const compressor = createZstdCompress({ chunkSize });
  // Errors of the archive reach the reader of the compressor.
  pipeline(hashing(archive, plain), compressor).catch(() => {});
  const size = await blobs.append(upload, 0, hashing(compressor, packed)).finally(() => compressor.destroy());
  const digest = `sha256:${packed.digest('hex')}`;
  await blobs.commit(upload, digest);
  return {
    mediaType: 'application/vnd.oci.image.layer.v1.tar+zstd',
    digest,
    size,
    diffId: `sha256:${plain.digest('hex')}`,
  };
}

async function* hashing(pieces: AsyncIterable<Buffer>, hash: Hash) {
  for await (const piece of pieces) {
    hash.update(piece);
    yield piece;
  }
}
