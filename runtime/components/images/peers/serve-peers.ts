/** Answers the calls of other nodes. Blobs come from this node's store, or from its containerd. */

import { type Clock, pause } from '../../../base/clock.ts';
import { createReadStream, existsSync } from '../../../base/host/files.ts';
import type { Stream } from '../../../kubernetes/apiserver/http/exchange.ts';
import { withClient } from '../../../kubernetes/node/engine/containerd-api.ts';
import { sourceLabel } from '../../../kubernetes/node/engine/pull-progress.ts';
import { rootImageLabel } from '../../../kubernetes/node/engine/register-images.ts';
import { blobFile } from '../../../kubernetes/node/repair/engine-files.ts';
import type { NodeCall } from '../../component.ts';
import { imageCalls } from '../calls.ts';
import { blobOf, chooseManifest, distinct, ownArchitecture, totalBytes } from '../manifest.ts';
import type { ImageSite } from '../site.ts';
import { readDocumentFile, sizeOfFile } from '../store/blob-store.ts';
import { spareMargins } from '../store/keep-copies.ts';
import type { ImageParts } from '../store/record.ts';
import { fetchBlobs } from './fetch-blobs.ts';
import { Reservations } from './reservations.ts';

const defaultMegabitsPerSecond = 200;

/** Unused time is saved up to this limit, because timers are late. */
const burstMilliseconds = 100;

export function servePeers(site: ImageSite): Readonly<Record<string, NodeCall>> {
  const { blobs, catalog, config, clock } = site;
  const reservations = new Reservations();
  const throttle = openThrottle(
    clock,
    () => config().cluster.imageMegabitsPerSecond ?? defaultMegabitsPerSecond,
  );
  return imageCalls.serve({
    'images.find': async ({ digests, host }) => {
      const present = digests.filter((digest) => locate(site, digest) !== null);
      return host === undefined ? present : await comeFrom(site, host, present);
    },
    'images.read': async ({ digest, offset }): Promise<Stream> => {
      const file = locate(site, digest);
      if (file === null) throw new Error(`it no longer has ${digest}`);
      return async (sink, signal) => {
        for await (const piece of createReadStream(file, { start: offset, signal })) {
          await throttle(piece.length, signal);
          await sink(piece);
        }
      };
    },
    'images.verify': ({ digest }) => blobs.verify(digest),
    'images.claim': async ({ pull, keys }) => reservations.reserve(pull, keys, clock.now()),
    'images.keep': async ({ blobs: wanted }, signal) => {
      for (const { digest } of wanted) blobs.hold(digest);
      await fetchBlobs(site, wanted, signal);
    },
    'images.keepSpare': async ({ blobs: wanted }, signal) => {
      if (site.runningNode() === null) throw new Error('it runs no containers');
      const missing = wanted.filter(({ digest }) => locate(site, digest) === null);
      blobs.requireRoom(totalBytes(missing), spareMargins.take);
      await fetchBlobs(site, missing, signal);
    },
    'images.describe': ({ id }) => describePulled(site, id),
    'images.complete': async () =>
      (await catalog.readLoaded())
        .filter((image) => image.blobs.every((blob) => blobs.has(blob)))
        .map(({ name }) => name),
  });
}

function locate({ blobs, engine }: ImageSite, digest: string): string | null {
  const own = engine();
  return (
    [blobs.fileOf(digest), ...(own ? [blobFile(own, digest)] : [])].find((file) => existsSync(file)) ?? null
  );
}

/**
 * Returns the digests that a pull from this host may get. Anyone can run a registry whose manifests name the
 * private layers of another registry. Loaded images are open to all pods anyway.
 */
async function comeFrom({ catalog, engine }: ImageSite, host: string, digests: readonly string[]) {
  const images = catalog.known().filter(({ name, pulled }) => !pulled || name.startsWith(`${host}/`));
  const allowed = new Set(images.flatMap(({ blobs }) => blobs.map(({ digest }) => digest)));
  const label = sourceLabel + host.replace(/:\d+$/, '').replace(/^\[|\]$/g, '');
  const socket = engine()?.socket;
  if (socket !== undefined)
    await withClient(socket, async (api) => {
      for (const digest of digests.filter((one) => !allowed.has(one))) {
        const found = await api.call('contentInfo', { digest }).catch(() => null);
        if (found?.info?.labels[label] !== undefined) allowed.add(digest);
      }
    });
  return digests.filter((digest) => allowed.has(digest));
}

/** Returns null if containerd lacks a part, as it does for the images of the root file system. */
async function describePulled(site: ImageSite, id: string): Promise<ImageParts | null> {
  const engine = site.engine();
  if (engine === null) return null;
  const { images } = await withClient(engine.socket, (api) => api.call('listImages', {}));
  const { target } = images.find(({ name, labels }) => name === id && !labels[rootImageLabel]) ?? {};
  const read = (digest: string) => readDocumentFile(blobFile(engine, digest));
  const chosen = target && (await chooseManifest(read, await read(target.digest)));
  if (!chosen) return null;
  const manifests = chosen.documents.map(blobOf);
  const blobs = distinct([...manifests, chosen.config, ...chosen.layers]);
  if (blobs.some(({ digest, size }) => sizeOfFile(blobFile(engine, digest)) !== size)) return null;
  return { manifests: manifests.map(({ digest }) => digest), blobs, platforms: [`linux/${ownArchitecture}`] };
}

/** Returns a function that resolves when these bytes may be sent. */
export function openThrottle(clock: Clock, megabitsPerSecond: () => number) {
  let freeAt = Number.NEGATIVE_INFINITY;
  return async (bytes: number, signal: AbortSignal): Promise<void> => {
    freeAt = Math.max(freeAt, clock.now() - burstMilliseconds) + (8 * bytes) / (1000 * megabitsPerSecond());
    if (freeAt > clock.now()) await pause(clock, freeAt - clock.now(), signal);
  };
}
