/** Makes an image of the fleet a loaded image of the site, and copies it to all nodes that can run pods. */

import { randomUUID } from '../../../base/host/random.ts';
import { messageOf } from '../../../base/message-of.ts';
import { hasCondition } from '../../../kubernetes/api/objects/object-state.ts';
import { keyOf, resources } from '../../../kubernetes/client/object-ref.ts';
import type { Bucket } from '../../bucket/bucket.ts';
import { imageCalls } from '../../images/calls.ts';
import { ImageError } from '../../images/image-error.ts';
import { distinct, ownPlatform, totalBytes } from '../../images/manifest.ts';
import { askNode, fetchBlob, findHolders } from '../../images/peers/fetch-blobs.ts';
import { type ImageSite, onlinePeers, platformsOf, requireQuorum } from '../../images/site.ts';
import { hexOf } from '../../images/store/blob-store.ts';
import type { SiteImage } from '../../images/store/record.ts';
import type { FleetImage, StoredBlob } from '../format/images.ts';
import { damagedAdvice, downloadBlob, readIndex } from './download-blob.ts';

export interface Installation {
  readonly site: ImageSite;
  readonly bucket: Bucket;
  readonly signal: AbortSignal;
  readonly onProgress: (lackingBytes: number) => void;
}

/**
 * Rejects with full sentences. A later call continues the work. A complete image costs no request to the
 * bucket.
 */
export async function installImage(installation: Installation, image: FleetImage): Promise<void> {
  const { site, signal } = installation;
  requireQuorum(site);
  const nodes = (await site.client.list({ ...resources.nodes, namespace: '' })).items;
  const named = platformsOf(nodes);
  const platforms = named.length > 0 ? named.sort() : [ownPlatform];
  const known = (await site.catalog.readLoaded()).find(({ name }) => name === image.name);
  // An image that somebody has loaded at the site stays theirs, and is not removed later.
  const isCurrent =
    known?.manifests[0] === image.digest &&
    known.blobs.every((blob) => site.blobs.has(blob)) &&
    (known.fleet
      ? known.fleet === markOf(image, platforms)
      : platforms.every((one) => known.platforms.includes(one)));
  const record = isCurrent ? known : await download(installation, image, platforms);
  const failures: string[] = [];
  // A node that was broken before must not hold up a release. It fetches the image when it returns.
  const ready = nodes.filter((node) => hasCondition(node, 'Ready')).map(keyOf);
  for (const node of onlinePeers(site).filter((name) => ready.includes(name))) {
    const complete = isCurrent ? await askNode(site, node, 'images.complete', {}).catch(() => null) : null;
    if (!complete?.includes(image.name))
      await imageCalls
        .send(site, node, 'images.keep', { blobs: record.blobs }, signal)
        .catch((error: unknown) => failures.push(explainAt(node, error)));
  }
  signal.throwIfAborted();
  if (!isCurrent) await site.catalog.put(record);
  if (failures.length > 0) throw new Error(failures[0]);
}

function markOf({ index }: FleetImage, platforms: readonly string[]): string {
  return [index.digest, ...platforms].join(' ');
}

/** The store's own advice needs the site's network. */
function explainAt(node: string, error: unknown): string {
  const [text, shortage] = [messageOf(error), /data partition ([^:]+):/.exec(messageOf(error))?.[1]];
  if (shortage === undefined) return text.startsWith(node) ? text : `${node}: ${text}`;
  return `The data partition of ${node} ${shortage}: publish a smaller image, or free space. A support bundle shows what fills it.`;
}

async function download(
  installation: Installation,
  image: FleetImage,
  platforms: readonly string[],
): Promise<SiteImage> {
  const index = await readIndex(installation.bucket, image);
  const chosen = index.filter(({ platform }) => platforms.includes(platform));
  if (chosen.length === 0)
    throw new Error(
      `It is for ${index.map(({ platform }) => platform).join(', ')}, which no node runs: add it for ${platforms.join(', ')}, and apply again.`,
    );
  const blobs = [...new Map(chosen.flatMap((one) => one.blobs).map((blob) => [blob.digest, blob])).values()];
  await storeBlobs(installation, blobs).catch((error: unknown) => {
    if (!(error instanceof ImageError)) throw error;
    throw new Error(
      error.code === 'damaged' ? damagedAdvice : explainAt(installation.site.nodeName() ?? '', error),
    );
  });
  return {
    name: image.name,
    manifests: [...new Set(chosen.flatMap(({ manifests }) => manifests))],
    blobs: distinct(blobs),
    platforms: chosen.map(({ platform }) => platform),
    loadId: randomUUID(),
    fleet: markOf(image, platforms),
  };
}

async function storeBlobs({ site, bucket, signal, onProgress }: Installation, all: readonly StoredBlob[]) {
  const { blobs } = site;
  const uploadOf = ({ digest }: StoredBlob) => `fleet-${hexOf(digest)}`;
  const receivedOf = (blob: StoredBlob) => blobs.received(uploadOf(blob)) ?? 0;
  const missing = () => all.filter((blob) => !blobs.has(blob));
  const lackingBytes = () => missing().reduce((sum, blob) => sum - receivedOf(blob), totalBytes(missing()));
  // The store deletes blobs without a record after a while, and a download can take days.
  const hold = (): void => {
    for (const { digest } of all) blobs.hold(digest);
  };
  async function* piecesOf(blob: StoredBlob, offset: number) {
    for await (const piece of downloadBlob(bucket, blob, offset)) {
      signal.throwIfAborted();
      yield piece;
      hold();
      onProgress(lackingBytes());
    }
  }
  hold();
  blobs.requireRoom(lackingBytes());
  // Layers that the site has need not cross its line again.
  const holdersOf = await findHolders(
    site,
    missing().map(({ digest }) => digest),
  );
  for (const blob of missing()) await fetchBlob(site, blob, holdersOf(blob.digest), signal).catch(() => {});
  for (const blob of missing()) {
    signal.throwIfAborted();
    const offset = receivedOf(blob);
    await blobs.append(uploadOf(blob), offset, piecesOf(blob, offset));
    await blobs.commit(uploadOf(blob), blob.digest);
  }
}
