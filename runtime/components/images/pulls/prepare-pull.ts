/**
 * Puts the layers that other nodes have into containerd before it pulls an image. containerd then asks the
 * registry as always, and downloads only the rest. So any failure here leaves an ordinary pull.
 */
import { pause } from '../../../base/clock.ts';
import { existsSync } from '../../../base/host/files.ts';
import { randomUUID } from '../../../base/host/random.ts';
import { setInterval, setTimeout } from '../../../base/host/time.ts';
import { messageOf } from '../../../base/message-of.ts';
import { unless } from '../../../kubernetes/node/engine/cri-error.ts';
import type { PreparedPull, PullRequest } from '../../../kubernetes/node/images/site-source.ts';
import { isReference, parseReference } from '../../../kubernetes/node/registries/reference.ts';
import { blobFile } from '../../../kubernetes/node/repair/engine-files.ts';
import { importBlob } from '../../../kubernetes/node/repair/import-images.ts';
import { type Blob, blobOf, distinct, totalBytes } from '../manifest.ts';
import { fetchBlob, findHolders } from '../peers/fetch-blobs.ts';
import { reservationMilliseconds, reserveLayers } from '../peers/reservations.ts';
import { type ImageSite, onlinePeers, sharingOf } from '../site.ts';
import { readDocumentFile } from '../store/blob-store.ts';
import { dropStaged, openImport } from './open-import.ts';
import { readRemoteManifest } from './read-remote.ts';

const manifestMilliseconds = 20_000;
const pollMilliseconds = 1_000;
/** An image with more layers cannot be mounted anyway. */
const maxLayers = 500;

/** Never rejects. */
export async function preparePull(site: ImageSite, request: PullRequest): Promise<PreparedPull> {
  const [stack, reservation] = [new AsyncDisposableStack(), new DisposableStack()];
  try {
    if (sharingOf(site) !== 'off' && onlinePeers(site).length > 0 && isReference(request.image))
      await prepare(site, request, stack, reservation);
  } catch (error) {
    site.log.debug(
      { image: request.image, error: messageOf(error) },
      'a pull gets no layers from other nodes',
    );
  }
  return {
    onStall: () => reservation.dispose(),
    [Symbol.asyncDispose]: async () => {
      reservation.dispose();
      await stack.disposeAsync().catch(() => {});
    },
  };
}

async function prepare(
  site: ImageSite,
  request: PullRequest,
  stack: AsyncDisposableStack,
  reservation: DisposableStack,
) {
  const own = site.engine();
  if (own === null) return;
  const late = new AbortController();
  using _limit = setTimeout(() => late.abort(), manifestMilliseconds);
  const manifest = await readRemoteManifest({
    ...request,
    registries: site.config().registries,
    readLocal: (digest) => readDocumentFile(blobFile(own, digest)),
    signal: AbortSignal.any([request.signal, late.signal]),
  });
  if (manifest === null || manifest.layers.length > maxLayers) return;
  request.onAnswer();
  const isMissing = ({ digest }: Blob) => !existsSync(blobFile(own, digest));
  const documents = manifest.documents.filter((bytes) => isMissing(blobOf(bytes)));
  if (documents.length === 0 && !isMissing(manifest.config) && !manifest.layers.some(isMissing)) return;
  const { api, engine } = await openImport(site, stack);
  for (const bytes of documents) await unless('alreadyExists', api.write(blobOf(bytes).digest, bytes, {}));
  const adopt = (blob: Blob) => importBlob(api, engine, blob).finally(() => dropStaged(site, [blob]));
  const missing = distinct([manifest.config, ...manifest.layers]).filter(isMissing);
  await gatherLayers(site, request, { missing, adopt, reservation });
}

interface Gathering {
  readonly missing: readonly Blob[];
  /** Moves a blob from the store to containerd. */
  readonly adopt: (blob: Blob) => Promise<unknown>;
  /** Gets the end of the reservation. */
  readonly reservation: DisposableStack;
}

/** Resolves when this pull has reserved the layers that no node has. Each layer is tried only once. */
export async function gatherLayers(
  site: ImageSite,
  { image, tell, signal }: Pick<PullRequest, 'image' | 'tell' | 'signal'>,
  { missing, adopt, reservation }: Gathering,
): Promise<void> {
  const [{ host }, pull] = [parseReference(image), randomUUID()];
  const left = new Set(missing);
  const digests = () => [...left].map(({ digest }) => digest);
  const ask = () =>
    reserveLayers(
      site,
      pull,
      digests().map((digest) => `${host}@${digest}`),
    );
  reservation.defer(() => void reserveLayers(site, pull, []));
  for (let isReserved = false; left.size > 0; isReserved = true) {
    const holdersOf = await findHolders(site, digests(), host);
    const offered = [...left].filter(({ digest }) => holdersOf(digest).length > 0);
    if (isReserved && offered.length === 0)
      return void reservation.use(setInterval(ask, reservationMilliseconds / 4));
    if (isReserved) await reserveLayers(site, pull, []);
    const message = `Copying ${(totalBytes(offered) / 1e6).toFixed(1)} MB of image "${image}" from nodes of this site`;
    if (offered.length > 0) tell({ type: 'Normal', reason: 'PullShared', message });
    for (const blob of offered) {
      left.delete(blob);
      try {
        site.blobs.requireRoom(site.blobs.has(blob) ? 0 : 2 * blob.size);
        await fetchBlob(site, blob, holdersOf(blob.digest), signal);
        await adopt(blob);
      } catch (error) {
        signal.throwIfAborted();
        site.log.warn(
          { image, error: messageOf(error) },
          'a layer comes from the registry instead of another node',
        );
      }
    }
    for (let polls = 1; left.size > 0 && !(await ask()); polls += 1) {
      const message = `Waiting for another pull at this site, which downloads layers of image "${image}"`;
      if (polls === 5) tell({ type: 'Normal', reason: 'PullWaiting', message });
      await pause(site.clock, pollMilliseconds, signal);
      signal.throwIfAborted();
    }
  }
}
