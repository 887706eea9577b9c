/** `trivet fleet image add`: uploads the parts that the bucket lacks, and then lists the image. */
import { createHash, createHmac } from 'node:crypto';
import { type Content, piecesOf } from '../../../../runtime/base/image-archive/content.ts';
import type { Bucket } from '../../../../runtime/components/bucket/bucket.ts';
import { DownloadError } from '../../../../runtime/components/downloads/download-error.ts';
import {
  type ImageIndex,
  imagesFolder,
  partBytes,
  partsOf,
  pathOfPart,
  type StoredBlob,
  sealPart,
} from '../../../../runtime/components/fleet/format/images.ts';
import { type Blob, blobOf, distinct, totalBytes } from '../../../../runtime/components/images/manifest.ts';
import { BuildError } from '../../../base/build-error.ts';
import { openCache } from '../../../base/cache/cache.ts';
import { readOwnerSecrets } from '../../../builder/secrets/owner-secrets.ts';
import { requireNoSecretsInPart } from '../../../builder/secrets/search-layers.ts';
import { lockFleet } from '../change-fleet.ts';
import { type FleetAccess, requireRight } from '../order-files.ts';
import { bucketsOf, findPart, forEachAtOnce } from './bucket-parts.ts';
import { type ListedImage, readImageList, writeImageList } from './image-list.ts';
import { readSource, type SourceImage, type SourceOptions } from './read-source.ts';

interface AddOptions extends SourceOptions {
  /** Also upload the parts that the bucket has. */
  readonly force: boolean;
  readonly onProgress: (uploadedBytes: number) => void;
}

interface Upload extends AddOptions {
  readonly bucket: Bucket;
  uploadedBytes: number;
}

export async function addImages(access: FleetAccess, source: string, options: AddOptions) {
  const { directory, bucket } = access;
  requireRight(access, 'publish');
  await using stack = new AsyncDisposableStack();
  const images = await readSource(source, options, stack);
  for (const image of images) othersThan(directory, image);
  const [{ all }, cache] = [readOwnerSecrets({ directory, environment: process.env }), openCache()];
  for (const { name, variants, contentOf } of images)
    for (const blob of distinct(variants.flatMap(({ blobs }) => blobs)))
      await requireNoSecretsInPart(all, await contentOf(blob), { name, cache });
  const upload = { ...options, bucket, uploadedBytes: 0 };
  const added: ListedImage[] = [];
  for (const image of images) {
    const listed = await uploadImage(upload, image).catch((error: unknown) => {
      if (!(error instanceof DownloadError)) throw error;
      const folder = bucket.isS3 ? '' : ` The server needs the folder ${imagesFolder}.`;
      throw new BuildError('publish', `${error.message}${folder} Repeat the command to resume the upload.`);
    });
    using _locked = await lockFleet(directory);
    writeImageList(directory, [...othersThan(directory, image), listed]);
    added.push(listed);
  }
  return { added, uploadedBytes: upload.uploadedBytes };
}

/** Refuses to give a listed name other content. */
function othersThan(directory: string, { name, digest }: SourceImage): readonly ListedImage[] {
  const list = readImageList(directory);
  if (list.some((one) => one.name === name && one.digest !== digest))
    throw new BuildError(
      'publish',
      `The fleet has another image as ${name}. Under the same name, no pod would restart, and no undo would work: give it a new tag with --name.`,
    );
  return list.filter((one) => one.name !== name);
}

/** The index is uploaded last, so that it exists only for a complete image. */
async function uploadImage(
  upload: Upload,
  { name, digest, variants, contentOf }: SourceImage,
): Promise<ListedImage> {
  const stored = new Map<string, StoredBlob>();
  for (const blob of distinct(variants.flatMap(({ blobs }) => blobs)))
    stored.set(blob.digest, await uploadBlob(upload, blob, await contentOf(blob)));
  const index: ImageIndex = variants.map((one) => ({
    ...one,
    blobs: one.blobs.map((blob) => stored.get(blob.digest)!),
  }));
  const bytes = Buffer.from(JSON.stringify(index));
  const read = (offset: number, length: number) => bytes.subarray(offset, offset + length);
  return {
    name,
    digest,
    index: await uploadBlob(upload, blobOf(bytes), { size: bytes.length, read }),
    manifests: [...new Set(variants.flatMap(({ manifests }) => manifests))],
    platforms: variants.map(({ platform }) => platform),
    sizeBytes: totalBytes([...stored.values()]),
  };
}

async function uploadBlob(upload: Upload, blob: Blob, content: Content): Promise<StoredBlob> {
  const stored = { ...blob, key: await keyOf(blob, content) };
  for (const bucket of bucketsOf(upload.bucket))
    await forEachAtOnce(partsOf(stored), async (part) => {
      const path = pathOfPart(stored, part);
      if (!upload.force && (await findPart(bucket, path)) !== null) return;
      const file = sealPart(stored, part, content.read(part * partBytes, partBytes));
      await bucket.put(path, file);
      upload.uploadedBytes += file.length;
      upload.onProgress(upload.uploadedBytes);
    });
  return stored;
}

/** The key comes from the content, so all colleagues get the same one. The digest does not reveal it. */
async function keyOf({ digest, size }: Blob, content: Content): Promise<string> {
  const [hash, key] = [createHash('sha256'), createHmac('sha256', 'trivet fleet 1 blob')];
  for await (const piece of piecesOf(content)) for (const one of [hash, key]) one.update(piece);
  if (content.size !== size || `sha256:${hash.digest('hex')}` !== digest)
    throw new BuildError('damaged-input', `The image’s part ${digest} is damaged: export the image again.`);
  return key.digest('base64');
}
