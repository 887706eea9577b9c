/** Finds damaged documents and layers of images, by the records in the catalog. */
import { mkdirSync } from 'node:fs';
import path from 'node:path';
import { writeFileDurably } from '../../../base/files/durable.ts';
import { type ContainerdApi, snapshotter } from '../engine/containerd-api.ts';
import { unless } from '../engine/cri-error.ts';
import type { ImageDocument } from '../engine/root-images.ts';
import { blobFile, type OwnEngine } from './engine-files.ts';
import type { ImageCatalog } from './image-catalog.ts';
import { hasDigest, type ImageRecord } from './image-record.ts';
import { type CheckDepth, checksumLayer, type LayerChecksums, nullIfDamaged } from './layer-checksums.ts';

/** Writes damaged manifests and configurations again. Returns their number. */
export async function restoreDocuments(
  api: ContainerdApi,
  engine: OwnEngine,
  documents: readonly ImageDocument[],
): Promise<number> {
  let count = 0;
  for (const { digest, bytes } of documents) {
    const file = blobFile(engine, digest);
    if (await hasDigest(file, digest)) continue;
    if ((await unless('notFound', api.call('contentInfo', { digest }))) === null) continue;
    mkdirSync(path.dirname(file), { recursive: true });
    writeFileDurably(file, bytes, 0o644);
    count += 1;
  }
  return count;
}

/** Records the checksums of new images. */
export async function recordChecksums(api: ContainerdApi, catalog: ImageCatalog): Promise<void> {
  const known = checksumsByLayer(catalog.all());
  for (const image of catalog.all()) {
    if (image.checksums !== null || image.awaitsImport) continue;
    const checksums: LayerChecksums[] = [];
    for (const { chainId, directory } of await holdLayers(api, image)) {
      known.set(chainId, known.get(chainId) ?? (await checksumLayer(directory, 'content')));
      checksums.push(known.get(chainId)!);
    }
    await catalog.change(image, { checksums });
  }
}

/**
 * Returns the chain IDs of damaged layers. A layer without checksums counts as damaged, because it was
 * unpacked just before the machine stopped.
 */
export async function findDamagedLayers(
  api: ContainerdApi,
  images: readonly ImageRecord[],
  depth: CheckDepth,
): Promise<ReadonlySet<string>> {
  const known = checksumsByLayer(images);
  const [checked, damaged] = [new Set<string>(), new Set<string>()];
  for (const image of images) {
    for (const { chainId, directory } of await holdLayers(api, image)) {
      if (checked.has(chainId)) continue;
      checked.add(chainId);
      const found = await checksumLayer(directory, depth).catch(nullIfDamaged);
      // The layers of the root file system are listed as empty, and cannot be unpacked again.
      const isEmpty = found?.listing === 0 && !known.has(chainId);
      if (found === null || (!isEmpty && found[depth] !== known.get(chainId)?.[depth])) damaged.add(chainId);
    }
  }
  return damaged;
}

function checksumsByLayer(images: readonly ImageRecord[]): Map<string, LayerChecksums> {
  return new Map(
    images.flatMap(({ layers, checksums }) =>
      (checksums ?? []).map((one, index) => [layers[index]?.chainId ?? '', one] as const),
    ),
  );
}

/**
 * Returns the directories of an image's layers; none if it is not unpacked. They cannot be removed while the
 * client's lease exists.
 */
async function holdLayers(api: ContainerdApi, { layers }: ImageRecord) {
  const request = { snapshotter, key: `check-${crypto.randomUUID()}`, parent: layers.at(-1)?.chainId };
  const prepared = await unless('notFound', api.call('prepareSnapshot', request));
  const option = prepared?.mounts[0]?.options.find((one) => one.startsWith('lowerdir='));
  const directories = option?.slice('lowerdir='.length).split(':').reverse() ?? [];
  return directories.map((directory, index) => ({ directory, chainId: layers[index]?.chainId ?? '' }));
}
