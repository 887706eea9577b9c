/**
 * Checks the data of a running containerd, and repairs its images. `engine-guard.ts` decides when. Each step
 * can be repeated, because the power may fail again.
 */

import { existsSync, rmSync } from 'node:fs';
import { readTextIfPresent } from '../../../base/files/durable.ts';
import { type ContainerdApi, withClient, withLease } from '../engine/containerd-api.ts';
import type { CriClient } from '../engine/cri-client.ts';
import { CriError, unless } from '../engine/cri-error.ts';
import { registerImages, untilKnown } from '../engine/register-images.ts';
import type { RootImage } from '../engine/root-images.ts';
import { systemCopyLabel } from '../images/site-source.ts';
import { findDamagedLayers, recordChecksums, restoreDocuments } from './check-images.ts';
import type { OwnEngine } from './engine-files.ts';
import { catalogLease, type ImageCatalog } from './image-catalog.ts';
import { type ImageRecord, shownName } from './image-record.ts';
import { dropImage, importImage, isUnpacked } from './import-images.ts';

export interface CheckContext {
  readonly socket: string;
  readonly cri: CriClient;
  readonly engine: OwnEngine;
  readonly catalog: ImageCatalog;
  readonly rootImages: readonly RootImage[];
  /** Whether the site's own store has an image with this name. */
  readonly isLoaded: (name: string) => Promise<boolean>;
  /** Takes a full sentence about a repair. */
  readonly report: (message: string) => void;
}

const repairLease = 'trivet-repair';
/** A message names at most this many images. */
const maxNamed = 5;

/**
 * Call this for each run of containerd, before pods use it.
 * @returns `restart` if containerd must read repaired files again
 * @throws CriError with the code `dataLoss` if only discarding the data helps
 */
export async function checkEngine(context: CheckContext): Promise<'usable' | 'restart'> {
  const { socket, engine, catalog, report } = context;
  const discardReason = readTextIfPresent(engine.discardedMark);
  const isAfterBoot = existsSync(engine.uncheckedMark);
  const isNewCatalog = !catalog.exists;
  if (discardReason !== null) {
    report(
      `Its data was damaged, and was discarded (${discardReason || 'cause unknown'}). Volumes were not changed.`,
    );
    for (const image of catalog.all()) await catalog.change(image, { awaitsImport: true });
  }
  await withClient(socket, (api) => checkLeases(api, isNewCatalog || discardReason !== null, isAfterBoot));
  if (isNewCatalog) catalog.create();
  if (isAfterBoot && (await checkDocuments(context)) > 0) return 'restart';
  await registerImages(socket, context.rootImages);
  const unreadable = await withClient(socket, (api) => catalog.follow(api, engine));
  if (isAfterBoot) {
    const layers = await withLease(socket, repairLease, async (api) => {
      for (const image of unreadable) await dropImage(api, context.cri, engine, image);
      // A new catalog has no checksums yet, so the images are taken as they are.
      return isNewCatalog ? new Set<string>() : await findDamagedLayers(api, catalog.all(), 'listing');
    });
    await reportLost(context, unreadable);
    await dropLayers(context, layers);
  }
  await importAwaited(context);
  for (const mark of [engine.uncheckedMark, engine.discardedMark]) rmSync(mark, { force: true });
  return 'usable';
}

async function checkLeases(api: ContainerdApi, isNew: boolean, isAfterBoot: boolean): Promise<void> {
  const ids = (await api.call('listLeases', {})).leases.map(({ id }) => id);
  if (!ids.includes(catalogLease)) {
    if (!isNew) throw new CriError('dataLoss', 'the database was empty');
    await api.call('createLease', { id: catalogLease });
  }
  // The leases of interrupted pulls hold downloads and layers that may be incomplete.
  for (const id of isAfterBoot ? ids : [])
    if (id !== catalogLease) await unless('notFound', api.call('deleteLease', { id, sync: true }));
}

async function checkDocuments({
  socket,
  engine,
  catalog,
  rootImages,
  report,
}: CheckContext): Promise<number> {
  const pulled = catalog.all().flatMap(({ documents }) => documents);
  const documents = [
    ...rootImages.flatMap(({ manifest, config }) => [manifest, config]),
    ...pulled.map(({ digest, base64 }) => ({ digest, bytes: Buffer.from(base64, 'base64') })),
  ];
  const count = await withClient(socket, (api) => restoreDocuments(api, engine, documents));
  if (count > 0) report('Damaged manifests or configurations of images were restored.');
  return count;
}

/** Removes these layers with their images and containers. `importAwaited` brings the images back. */
export async function dropLayers(
  { socket, cri, engine, catalog, report }: CheckContext,
  chainIds: ReadonlySet<string>,
): Promise<void> {
  const images = catalog.all().filter(({ layers }) => layers.some(({ chainId }) => chainIds.has(chainId)));
  if (images.length === 0) return;
  report(`These images had damaged or unfinished files: ${namesOf(images)}.`);
  await withLease(socket, repairLease, async (api) => {
    for (const image of images) {
      await catalog.change(image, { awaitsImport: true });
      await dropImage(api, cri, engine, image);
    }
  });
  for (const chainId of chainIds)
    if (await withClient(socket, (api) => isUnpacked(api, chainId)))
      throw new CriError('dataLoss', 'a damaged layer could not be removed');
}

export async function importAwaited(context: CheckContext): Promise<void> {
  const { socket, engine, catalog, report } = context;
  const awaited = catalog.all().filter(({ awaitsImport }) => awaitsImport);
  const left = new Set(awaited);
  // Try each image twice: containerd fetches no blob for a layer that another image has already brought.
  for (const image of [...awaited, ...awaited]) {
    if (!left.has(image) || !(await withLease(socket, repairLease, (api) => importImage(api, engine, image))))
      continue;
    left.delete(image);
    await catalog.change(image, { awaitsImport: false, checksums: null });
    const id = image.documents.at(-1)?.digest ?? '';
    await untilKnown(
      socket,
      image.names.map(({ name }) => [name, id]),
    );
  }
  for (const image of left) catalog.remove(image);
  rmSync(engine.keptBlobs, { recursive: true, force: true });
  const imported = awaited.filter((image) => !left.has(image));
  if (imported.length > 0) report(`These images were verified and imported again: ${namesOf(imported)}.`);
  await reportLost(context, [...left]);
}

/** Reads the files of new images, and those of `suspects`. Returns the damaged layers of the suspects. */
export async function readLayers(
  { socket, catalog }: CheckContext,
  suspects: readonly ImageRecord[],
): Promise<ReadonlySet<string>> {
  if (suspects.length === 0 && catalog.all().every(({ checksums }) => checksums !== null)) return new Set();
  return await withLease(socket, 'trivet-checksums', async (api) => {
    await recordChecksums(api, catalog);
    return await findDamagedLayers(api, suspects, 'content');
  });
}

/** Leaves out the images that the site's store brings back for their next pod. */
async function reportLost({ report, isLoaded }: CheckContext, images: readonly ImageRecord[]): Promise<void> {
  const isStored = await Promise.all(
    images.map(
      async ({ names }) =>
        names.some(({ labels }) => labels[systemCopyLabel]) ||
        (await Promise.all(names.map(({ name }) => isLoaded(name)))).includes(true),
    ),
  );
  const lost = images.filter((_, index) => !isStored[index]);
  if (lost.length > 0) report(`These images are lost, and need their registry: ${namesOf(lost)}.`);
}

function namesOf(images: readonly ImageRecord[]): string {
  const more = images.length > maxNamed ? ` and ${images.length - maxNamed} more` : '';
  return `${images.slice(0, maxNamed).map(shownName).join(', ')}${more}`;
}
