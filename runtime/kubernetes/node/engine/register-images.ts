/**
 * Registers the images of the root file system with containerd, without copying them. containerd stores the
 * files of each layer in a directory, the snapshot. For a registered image, the snapshot is a symbolic link
 * to the image's directory in the root file system.
 */
import path from 'node:path';
import { syncDirectory } from '../../../base/files/durable.ts';
import { readLinkOrNull } from '../../../base/files/optional-files.ts';
import { rmSync, symlinkSync } from '../../../base/host/files.ts';
import { sleep } from '../../../base/host/time.ts';
import { ContainerdApi, snapshotter } from './containerd-api.ts';
import { openCriClient } from './cri-client.ts';
import { unless } from './cri-error.ts';
import type { RootImage } from './root-images.ts';

const leaseId = 'trivet-root-images';
const manifestType = 'application/vnd.oci.image.manifest.v1+json';
/** The label of the images that `registerImages` has registered. */
export const rootImageLabel = 'trivet/root-image';
/** This label of a snapshot contains the path of its symbolic link. */
const linkLabel = 'trivet/link';
const pollMilliseconds = 10;
const maxPolls = 500;
const labels = {
  [rootImageLabel]: 'true',
  // Because of this label, CRI does not add its own reference to the image.
  'io.cri-containerd.image': 'managed',
  // No garbage collector may delete the image, because it cannot be pulled again.
  'io.cri-containerd.pinned': 'pinned',
};

export interface RegisteredImages {
  /** The names of the images that were added or replaced. */
  readonly changed: readonly string[];
  /** The names of the images that are no longer in the root file system. */
  readonly removed: readonly string[];
}

/**
 * Registers these images, and replaces those that have changed. Removes previously registered images that are
 * no longer in the list. Call this at every start of the agent. The agent needs write access to containerd's
 * directory.
 * @throws CriError
 */
export async function registerImages(
  socket: string,
  images: readonly RootImage[],
): Promise<RegisteredImages> {
  const api = new ContainerdApi(socket, leaseId);
  try {
    const present = (await api.call('listImages', {})).images;
    const changed = images.filter(({ name, manifest }) => {
      const known = present.find((other) => other.name === name);
      return known?.target?.digest !== manifest.digest || known.labels[rootImageLabel] === undefined;
    });
    const removed = present
      .filter((known) => known.labels[rootImageLabel] !== undefined)
      .map(({ name }) => name)
      .filter((name) => !images.some((image) => image.name === name));
    await unless('alreadyExists', api.call('createLease', { id: leaseId }));
    // Images with the same files share a snapshot.
    const layers = new Map(images.map(({ layer, directory }) => [layer, directory]));
    for (const [layer, directory] of layers) await provideSnapshot(api, layer, directory);
    for (const image of changed) await storeImage(api, image);
    for (const name of removed) await unless('notFound', api.call('deleteImage', { name }));
    await api.call('deleteLease', { id: leaseId, sync: true });
    await untilKnown(socket, [
      ...changed.map(({ name, config }): Expected => [name, config.digest]),
      ...removed.map((name): Expected => [name, null]),
    ]);
    return { changed: changed.map(({ name }) => name), removed };
  } finally {
    api.close();
  }
}

/** Creates a snapshot that is a link to `directory`, or corrects the link of the existing snapshot. */
async function provideSnapshot(api: ContainerdApi, layer: string, directory: string): Promise<void> {
  const known = await unless('notFound', api.call('statSnapshot', { snapshotter, key: layer }));
  if (known !== null) {
    // A snapshot without this label comes from a registry, and has its own copy of the files.
    const link = known.info?.labels[linkLabel];
    if (link !== undefined && readLinkOrNull(link) !== directory) replaceByLink(link, directory);
    return;
  }
  const key = `root-image-${layer}`;
  // An earlier agent may have been killed during the following steps. Remove its unfinished snapshot.
  await unless('notFound', api.call('removeSnapshot', { snapshotter, key }));
  const { mounts } = await api.call('prepareSnapshot', { snapshotter, key });
  const link = mounts[0]!.source;
  replaceByLink(link, directory);
  await api.call('commitSnapshot', { snapshotter, name: layer, key, labels: { [linkLabel]: link } });
}

/** @param place an empty directory or a link. The target of an old link is left untouched. */
function replaceByLink(place: string, directory: string): void {
  rmSync(place, { recursive: true, force: true });
  symlinkSync(directory, place);
  // Write the link to the disk before containerd adds the snapshot to its database. Otherwise, a power
  // failure could leave a snapshot without its link.
  syncDirectory(path.dirname(place));
}

async function storeImage(api: ContainerdApi, { name, layer, config, manifest }: RootImage): Promise<void> {
  // These labels tell containerd that the image still needs its layer and its configuration.
  const usesLayer = { [`containerd.io/gc.ref.snapshot.${snapshotter}`]: layer };
  await unless('alreadyExists', api.write(config.digest, config.bytes, usesLayer));
  const usesConfig = { 'containerd.io/gc.ref.content.config': config.digest };
  await unless('alreadyExists', api.write(manifest.digest, manifest.bytes, usesConfig));
  const target = { mediaType: manifestType, digest: manifest.digest, size: manifest.bytes.length };
  const record = { image: { name, labels, target } };
  const created = await unless('alreadyExists', api.call('createImage', record));
  if (created === null) await api.call('updateImage', record);
}

/**
 * The name of an image, and the ID that CRI should return for it. The ID is null if the image should not
 * exist.
 */
type Expected = readonly [string, string | null];

/** Waits until CRI knows the changed images. Until then, a new container would still get the old image. */
export async function untilKnown(socket: string, images: readonly Expected[]): Promise<void> {
  const client = openCriClient(socket);
  try {
    for (const [image, id] of images) {
      for (let polls = 0; polls < maxPolls; polls += 1) {
        const status = await client.imageStatus({ image: { image } });
        if ((status.image?.id ?? null) === id) break;
        await sleep(pollMilliseconds);
      }
    }
  } finally {
    client.close();
  }
}
