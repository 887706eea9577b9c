/** `trivet fleet image add`: uploads the parts that the bucket lacks, and then lists the image. */
import { createHash, createHmac } from 'node:crypto';
import { type Content, contentOfBytes, piecesOf } from '../../../../runtime/base/image-archive/content.ts';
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

export interface UploadOptions {
  /** Also upload the parts that the bucket has. */
  readonly force: boolean;
  readonly onProgress: (uploadedBytes: number) => void;
}

/** An image with the keys of its blobs, ready for an upload. */
export interface PreparedImage {
  readonly listed: ListedImage;
  readonly variants: ImageIndex;
  /** The index comes last, so that it exists only for a complete image. */
  readonly blobs: readonly { readonly stored: StoredBlob; readonly content: Content }[];
}

export async function addImages(access: FleetAccess, source: string, options: SourceOptions & UploadOptions) {
  const { directory, bucket } = access;
  requireRight(access, 'publish');
  await using stack = new AsyncDisposableStack();
  const images = await readSource(source, options, stack);
  for (const image of images) othersThan(directory, image);
  const [{ all }, cache] = [readOwnerSecrets({ directory, environment: process.env }), openCache()];
  for (const { name, variants, contentOf } of images)
    for (const blob of distinct(variants.flatMap(({ blobs }) => blobs)))
      await requireNoSecretsInPart(all, await contentOf(blob), { name, cache });
  const added: ListedImage[] = [];
  let uploadedBytes = 0;
  for (const image of images) {
    const prepared = await prepareImage(image);
    const onProgress = (bytes: number) => options.onProgress(uploadedBytes + bytes);
    uploadedBytes += await uploadImages(bucket, [prepared], { ...options, onProgress });
    using _locked = await lockFleet(directory);
    writeImageList(directory, [...othersThan(directory, image), prepared.listed]);
    added.push(prepared.listed);
  }
  return { added, uploadedBytes };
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

export async function prepareImage({
  name,
  digest,
  variants,
  contentOf,
}: SourceImage): Promise<PreparedImage> {
  const withKey = async (blob: Blob, content: Content) => ({
    content,
    stored: { ...blob, key: await keyOf(blob, content) },
  });
  const blobs = new Map<string, PreparedImage['blobs'][number]>();
  for (const blob of distinct(variants.flatMap((one) => one.blobs)))
    blobs.set(blob.digest, await withKey(blob, await contentOf(blob)));
  const index: ImageIndex = variants.map((one) => ({
    ...one,
    blobs: one.blobs.map((blob) => blobs.get(blob.digest)!.stored),
  }));
  const bytes = Buffer.from(JSON.stringify(index));
  const last = await withKey(blobOf(bytes), contentOfBytes(bytes));
  const listed = {
    name,
    digest,
    index: last.stored,
    manifests: [...new Set(variants.flatMap(({ manifests }) => manifests))],
    platforms: variants.map(({ platform }) => platform),
    sizeBytes: totalBytes([...blobs.values()].map(({ stored }) => stored)),
  };
  return { listed, variants: index, blobs: [...blobs.values(), last] };
}

/** Returns the number of uploaded bytes. */
export async function uploadImages(
  bucket: Bucket,
  images: readonly PreparedImage[],
  { force, onProgress }: UploadOptions,
): Promise<number> {
  let uploadedBytes = 0;
  for (const { stored, content } of images.flatMap(({ blobs }) => blobs))
    for (const target of bucketsOf(bucket))
      await forEachAtOnce(partsOf(stored), async (part) => {
        const path = pathOfPart(stored, part);
        if (!force && (await findPart(target, path)) !== null) return;
        const file = sealPart(stored, part, content.read(part * partBytes, partBytes));
        await target.put(path, file);
        uploadedBytes += file.length;
        onProgress(uploadedBytes);
      }).catch((error: unknown) => {
        if (!(error instanceof DownloadError)) throw error;
        const folder = bucket.isS3 ? '' : ` The server needs the folder ${imagesFolder}.`;
        throw new BuildError('publish', `${error.message}${folder} Repeat the command to resume the upload.`);
      });
  return uploadedBytes;
}

/** The key comes from the content, so all colleagues get the same one. The digest does not reveal it. */
async function keyOf({ digest, size }: Blob, content: Content): Promise<string> {
  const [hash, key] = [createHash('sha256'), createHmac('sha256', 'trivet fleet 1 blob')];
  for await (const piece of piecesOf(content)) for (const one of [hash, key]) one.update(piece);
  if (content.size !== size || `sha256:${hash.digest('hex')}` !== digest)
    throw new BuildError('damaged-input', `The image’s part ${digest} is damaged: export the image again.`);
  return key.digest('base64');
}
