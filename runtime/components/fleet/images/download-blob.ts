/**
 * Downloads the blobs of images from the bucket. All functions reject with `DownloadError` or `FleetError`.
 */
import { buffer } from 'node:stream/consumers';
import { FleetError } from '../../../machine/updates/source/fleet-error.ts';
import { type Bucket, contentOf } from '../../bucket/bucket.ts';
import { blobOf, parseJson } from '../../images/manifest.ts';
import {
  type FleetImage,
  type ImageIndex,
  imagesFolder,
  indexSchema,
  maxSealedBytes,
  openPart,
  partBytes,
  partsOf,
  pathOfPart,
  type StoredBlob,
} from '../format/images.ts';

/** Packet loss limits each connection, so several together are faster. */
const partsAtOnce = 4;

export const damagedAdvice =
  'Its copy in the bucket is damaged: repeat "trivet fleet image add", or "trivet fleet apply --update-images", with --force.';

export async function readIndex(bucket: Bucket, { index }: FleetImage): Promise<ImageIndex> {
  const bytes = await buffer(downloadBlob(bucket, index, 0));
  const parsed = blobOf(bytes).digest === index.digest ? parseJson(bytes, indexSchema) : null;
  if (parsed === null) throw new FleetError(damagedAdvice);
  return parsed;
}

/** Yields the bytes from `offset` on, in their order. */
export async function* downloadBlob(
  bucket: Bucket,
  blob: StoredBlob,
  offset: number,
): AsyncGenerator<Buffer> {
  const running: Promise<Buffer>[] = [];
  for (const part of partsOf(blob).slice(Math.floor(offset / partBytes))) {
    const bytes = downloadPart(bucket, blob, part).then((all) =>
      all.subarray(Math.max(0, offset - part * partBytes)),
    );
    // Only the first failure is awaited.
    bytes.catch(() => {});
    if (running.push(bytes) === partsAtOnce) yield await running.shift()!;
  }
  for (const bytes of running) yield await bytes;
}

async function downloadPart(bucket: Bucket, blob: StoredBlob, part: number): Promise<Buffer> {
  const get = () => bucket.send({ method: 'GET', path: pathOfPart(blob, part), maxBytes: maxSealedBytes });
  const answer = await get().catch(get);
  // Amazon also answers 403 for a missing file.
  if (answer.status === 403)
    throw new FleetError(
      `The bucket refuses to read ${imagesFolder}/: give the site its new policy from "trivet fleet policies". If it has that, repeat "trivet fleet image add".`,
    );
  if (answer.status === 404)
    throw new FleetError(
      'The bucket lacks a part of it: repeat "trivet fleet image add", or run "trivet fleet apply --update-images".',
    );
  const plain = openPart(blob, part, contentOf(answer));
  if (plain === null) throw new FleetError(damagedAdvice);
  return plain;
}
