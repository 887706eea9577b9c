/** Checks for `trivet fleet apply` that the bucket has new images completely, and that no image changes. */
import { messageOf } from '../../../../runtime/base/message-of.ts';
import type { Bucket } from '../../../../runtime/components/bucket/bucket.ts';
import { type FleetImage, partsOf, pathOfPart } from '../../../../runtime/components/fleet/format/images.ts';
import { readIndex } from '../../../../runtime/components/fleet/images/download-blob.ts';
import type { FleetAccess } from '../order-files.ts';
import type { Comparison } from '../publish/compare-site.ts';
import { bucketsOf, findPart, forEachAtOnce } from './bucket-parts.ts';
import { readImageList } from './image-list.ts';
import { readMadeImages } from './published-images.ts';

/** Returns '' if all is well. */
export async function explainUndeliverable(
  { directory, bucket }: FleetAccess,
  compared: readonly Comparison[],
): Promise<string> {
  const changed = new Set(compared.flatMap(({ changes }) => changes));
  const isNew = ({ name }: FleetImage) => changed.has(`+ image ${name}`);
  // A site has one image for each name, so the running release would lose its own.
  const lines = new Set(
    readImageList(directory)
      .filter(({ name }) => changed.has(`~ image ${name}`))
      .map(
        ({ name }) =>
          `${name}: Sites have other content under this name, so no rollback would work: add the image with a new tag.`,
      ),
  );
  for (const image of readImageList(directory).filter(isNew))
    for (const one of bucketsOf(bucket))
      await requireBlobs(one, image).catch((error: unknown) =>
        lines.add(`${image.name}: ${messageOf(error)}`),
      );
  return [...lines].join('\n');
}

/** Returns a line for each image that is incomplete in the bucket to which the sites move. */
export async function findUnmovedImages(access: FleetAccess): Promise<readonly string[]> {
  const { directory, bucket } = access;
  const lines: string[] = [];
  for (const image of [...readImageList(directory), ...(await readMadeImages(access))])
    await requireBlobs(bucketsOf(bucket).at(-1)!, image).catch((error: unknown) =>
      lines.push(`  ${image.name}: ${messageOf(error)}`),
    );
  return lines;
}

/** Somebody may have pruned the image, or the fleet may have moved to another bucket. */
async function requireBlobs(bucket: Bucket, image: FleetImage): Promise<void> {
  const blobs = (await readIndex(bucket, image)).flatMap((one) => one.blobs);
  const paths = new Set(blobs.flatMap((blob) => partsOf(blob).map((part) => pathOfPart(blob, part))));
  await forEachAtOnce([...paths], async (path) => {
    if ((await findPart(bucket, path)) === null)
      throw new Error('The bucket lacks a layer of it: repeat "trivet fleet image add".');
  });
}
