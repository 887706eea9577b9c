/** Takes images out of containerd, and imports images from verified blobs. */

import { constants } from 'node:fs/promises';
import path from 'node:path';
import { readDiskSpace } from '../../../base/files/disk-space.ts';
import { syncDirectory } from '../../../base/files/durable.ts';
import { copyFile, open, rename, rm } from '../../../base/host/async-files.ts';
import { existsSync, linkSync, mkdirSync, rmSync } from '../../../base/host/files.ts';
import { randomUUID } from '../../../base/host/random.ts';
import { type ContainerdApi, snapshotter } from '../engine/containerd-api.ts';
import type { CriClient } from '../engine/cri-client.ts';
import { unless } from '../engine/cri-error.ts';
import { Semaphore } from '../pods/semaphore.ts';
import { blobFile, keptBlobFile, type OwnEngine } from './engine-files.ts';
import { chainIdOf, type Descriptor, hasDigest, type ImageRecord } from './image-record.ts';

type ImageToImport = Pick<ImageRecord, 'target' | 'names' | 'documents' | 'layers'>;

interface ImportOptions {
  /** If false, containerd deletes the blobs of the layers after it has unpacked them. Default: true. */
  readonly keepsBlobs?: boolean;
  readonly signal?: AbortSignal;
}

/** Copies share one temporary file, so that power cuts leave at most one. */
const copying = new Semaphore(1);
const maxAttempts = 5;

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
  image: ImageToImport,
  { keepsBlobs = true, signal }: ImportOptions = {},
): Promise<boolean> {
  let parent = '';
  for (const { blob, chainId } of image.layers) {
    const isNew = !(await isUnpacked(api, chainId));
    const hasBlob = (isNew || keepsBlobs) && (await importBlob(api, engine, blob));
    if (isNew) {
      if (!hasBlob) return false;
      const key = `import-${randomUUID()}`;
      const { mounts } = await api.call('prepareSnapshot', { snapshotter, key, parent });
      const request = { diff: blob, mounts, syncFs: true };
      const { applied } = await api.call('applyDiff', request, { limitMilliseconds: null, signal });
      // Images share snapshots by this ID, so a wrong one would change the files of other images.
      if (chainIdOf(parent, applied?.digest ?? '') !== chainId)
        throw new Error(`The layer ${blob.digest} does not match rootfs.diff_ids: export the image again.`);
      await unless('alreadyExists', api.call('commitSnapshot', { snapshotter, name: chainId, key }));
    }
    parent = chainId;
  }
  for (const [index, { digest, base64 }] of image.documents.entries()) {
    const labels = references(image, index, keepsBlobs);
    const updateMask = { paths: Object.keys(labels).map((key) => `labels.${key}`) };
    // An unfinished pull may have left the document without its labels.
    if ((await unless('alreadyExists', api.write(digest, Buffer.from(base64, 'base64'), labels))) === null)
      await api.call('updateContent', { info: { digest, labels }, updateMask });
  }
  // An existing name belongs to an image that was pulled meanwhile.
  for (const name of image.names)
    await unless('alreadyExists', api.call('createImage', { image: { ...name, target: image.target } }));
  return true;
}

/** Returns false if neither containerd nor `engine.keptBlobs` has the undamaged blob. */
export async function importBlob(
  api: ContainerdApi,
  engine: OwnEngine,
  { digest, size }: Pick<Descriptor, 'digest' | 'size'>,
  attempt = 1,
): Promise<boolean> {
  const [file, kept] = [blobFile(engine, digest), keptBlobFile(engine, digest)];
  if (!(await hasDigest(file, digest))) {
    if (!(await hasDigest(kept, digest))) return false;
    mkdirSync(path.dirname(file), { recursive: true });
    rmSync(file, { force: true });
    try {
      linkSync(kept, file);
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'EXDEV') throw error;
      await copying.take(() => copyBlob(engine, kept, file, size));
    }
    syncDirectory(path.dirname(file));
  }
  try {
    await unless('alreadyExists', api.adopt(digest, size));
    return true;
  } catch (error) {
    // containerd's garbage collector deletes files that are not in its database yet.
    if (existsSync(file) || attempt === maxAttempts) throw error;
    return await importBlob(api, engine, { digest, size }, attempt + 1);
  }
}

async function copyBlob({ root }: OwnEngine, from: string, to: string, size: number): Promise<void> {
  const temporary = path.join(root, 'trivet-copy');
  try {
    const { freeBytes, reservedBytes } = readDiskSpace(root);
    if (freeBytes - reservedBytes < size) throw new Error('The node’s disk is too full: free some space.');
    await copyFile(from, temporary, constants.COPYFILE_FICLONE);
    await using handle = await open(temporary);
    await handle.sync();
    await rename(temporary, to);
  } finally {
    await rm(temporary, { force: true });
  }
}

/** Returns the labels that keep containerd's garbage collector from the parts that a document needs. */
function references(
  { documents, layers }: ImageToImport,
  index: number,
  keepsBlobs: boolean,
): Record<string, string> {
  const next = documents[index + 1];
  if (next === undefined)
    return { [`containerd.io/gc.ref.snapshot.${snapshotter}`]: layers.at(-1)?.chainId ?? '' };
  const blobs = keepsBlobs && index === documents.length - 2 ? layers.map(({ blob }) => blob) : [];
  return Object.fromEntries(
    [next, ...blobs].map(({ digest }, number) => [`containerd.io/gc.ref.content.${number}`, digest]),
  );
}
