/** Gives an uploaded image its name. The record is written last, so a cut-off upload changes nothing. */

import { randomUUID } from '../../../base/host/random.ts';
import { messageOf } from '../../../base/message-of.ts';
import { resources } from '../../../kubernetes/client/object-ref.ts';
import { imageCalls } from '../calls.ts';
import { ImageError } from '../image-error.ts';
import { type Blob, listParts } from '../manifest.ts';
import { type ImageSite, memberNames, requireQuorum } from '../site.ts';
import type { SiteImage } from './record.ts';
import { isLoaded } from './record.ts';

/** More are refused, because every node has all records in memory. */
const [maxImages, maxBlobs] = [1000, 2000];

export interface Publication {
  readonly name: string;
  /** The manifest or index. All parts are in this node's store. */
  readonly digest: string;
  /** Accept the image although no second node takes it. */
  readonly force?: boolean;
}

/** @throws ImageError */
export async function publish(site: ImageSite, { name, digest, force }: Publication, signal: AbortSignal) {
  const { blobs, catalog } = site;
  requireQuorum(site);
  const image: SiteImage = { name, loadId: randomUUID(), ...(await listParts(blobs.read, digest)) };
  const others = catalog.known().filter((other) => isLoaded(other) && other.name !== name);
  if (others.length >= maxImages)
    throw new ImageError('full', `The site has ${maxImages} images: remove some with "trivet image remove".`);
  if (image.blobs.length > maxBlobs)
    throw new ImageError('invalid', `The image has more than ${maxBlobs} parts: leave platforms out.`);
  const lacking = image.blobs.length === 0 ? digest : image.blobs.find((blob) => !blobs.has(blob))?.digest;
  if (lacking !== undefined)
    throw new ImageError(
      'missing',
      `The part ${lacking} is missing, or has another size: send the image again.`,
    );
  for (const blob of image.blobs) blobs.hold(blob.digest);
  const failures = await copyToPeer(site, image.blobs, signal);
  if (failures.length > 0 && !force)
    throw new ImageError(
      'oneCopy',
      `No second machine has taken the image. ${failures.slice(0, 3).join(' ')}`,
    );
  await catalog.put(image);
  site.log.info({ image: name, digest }, 'an image was added to the site');
  return image;
}

/** Returns no failures if a peer has the blobs on its disk, or if no member is new enough for that. */
async function copyToPeer(site: ImageSite, blobs: readonly Blob[], signal: AbortSignal) {
  const { items } = await site.client.list({ ...resources.nodes, namespace: '' });
  // Nodes that run containers come first, because they fetch the image anyway.
  const engineOf = (name: string) =>
    items.find(({ metadata }) => metadata.name === name)?.status?.nodeInfo?.containerRuntimeVersion ?? '';
  const rank = (name: string) => Number(!engineOf(name).startsWith('containerd'));
  requireQuorum(site);
  const failures: string[] = [];
  for (const node of memberNames(site).toSorted((a, b) => rank(a) - rank(b))) {
    if (node === site.nodeName()) continue;
    try {
      await imageCalls.send(site, node, 'images.keep', { blobs }, signal);
      return [];
    } catch (error) {
      signal.throwIfAborted();
      const why = messageOf(error);
      failures.push(why.startsWith(node) ? why : `${node}: ${why}`);
    }
  }
  return failures;
}
