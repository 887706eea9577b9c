/** Takes images out of containerd, and imports them again from their verified blobs. No blob is copied. */
import { existsSync, linkSync, mkdirSync, rmSync } from 'node:fs';
import path from 'node:path';
import { syncDirectory } from '../../../base/files/durable.ts';
import { type ContainerdApi, snapshotter } from '../engine/containerd-api.ts';
import type { CriClient } from '../engine/cri-client.ts';
import { unless } from '../engine/cri-error.ts';
import { blobFile, keptBlobFile, type OwnEngine } from './engine-files.ts';
import { type Descriptor, hasDigest, type ImageRecord } from './image-record.ts';

/** Removes an image and its containers, but keeps its blobs. */
export async function dropImage(
  api: ContainerdApi,
  cri: CriClient,
  engine: OwnEngine,
  image: ImageRecord,
): Promise<void> {
  mkdirSync(engine.keptBlobs, { recursive: true });
  for (const { blob } of image.layers) {
    const [file, kept] = [blobFile(engine, blob.digest), keptBlobFile(engine, blob.digest)];
    if (existsSync(file) && !existsSync(kept)) linkSync(file, kept);
  }
  syncDirectory(engine.keptBlobs);
  const names = image.names.map(({ name }) => name);
  for (const { id, imageRef } of (await cri.listContainers({})).containers)
    if (names.includes(imageRef)) await cri.removeContainer({ containerId: id });
  for (const name of names) await unless('notFound', api.call('deleteImage', { name }));
}

export async function isUnpacked(api: ContainerdApi, chainId: string): Promise<boolean> {
  return (await unless('notFound', api.call('statSnapshot', { snapshotter, key: chainId }))) !== null;
}

/** Returns false if a necessary blob is missing or damaged. Can be repeated after an interruption. */
export async function importImage(
  api: ContainerdApi,
  engine: OwnEngine,
  image: ImageRecord,
): Promise<boolean> {
  let parent = '';
  for (const { blob, chainId } of image.layers) {
    const hasBlob = await importBlob(api, engine, blob);
    if (!(await isUnpacked(api, chainId))) {
      if (!hasBlob) return false;
      const key = `import-${crypto.randomUUID()}`;
      const { mounts } = await api.call('prepareSnapshot', { snapshotter, key, parent });
      await api.call('applyDiff', { diff: blob, mounts, syncFs: true }, { limitMilliseconds: null });
      await unless('alreadyExists', api.call('commitSnapshot', { snapshotter, name: chainId, key }));
    }
    parent = chainId;
  }
  for (const [index, { digest, base64 }] of image.documents.entries())
    await unless('alreadyExists', api.write(digest, Buffer.from(base64, 'base64'), references(image, index)));
  // An existing name belongs to an image that was pulled meanwhile.
  for (const name of image.names)
    await unless('alreadyExists', api.call('createImage', { image: { ...name, target: image.target } }));
  return true;
}

async function importBlob(
  api: ContainerdApi,
  engine: OwnEngine,
  { digest, size }: Descriptor,
): Promise<boolean> {
  const [file, kept] = [blobFile(engine, digest), keptBlobFile(engine, digest)];
  if (!(await hasDigest(file, digest))) {
    if (!(await hasDigest(kept, digest))) return false;
    mkdirSync(path.dirname(file), { recursive: true });
    rmSync(file, { force: true });
    linkSync(kept, file);
    syncDirectory(path.dirname(file));
  }
  await unless('alreadyExists', api.adopt(digest, size));
  return true;
}

/** Returns the labels that keep containerd's garbage collector from the parts that a document needs. */
function references({ documents, layers }: ImageRecord, index: number): Record<string, string> {
  const next = documents[index + 1];
  if (next === undefined)
    return { [`containerd.io/gc.ref.snapshot.${snapshotter}`]: layers.at(-1)?.chainId ?? '' };
  const blobs = index === documents.length - 2 ? layers.map(({ blob }) => blob) : [];
  return Object.fromEntries(
    [next, ...blobs].map(({ digest }, number) => [`containerd.io/gc.ref.content.${number}`, digest]),
  );
}
