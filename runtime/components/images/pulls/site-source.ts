/** Gives the node agent the site's images. An image is unpacked when its first pod starts on the node. */

import { within } from '../../../base/within.ts';
import { untilKnown } from '../../../kubernetes/node/engine/register-images.ts';
import type { OfferedImage, SiteSource } from '../../../kubernetes/node/images/site-source.ts';
import { systemCopyLabel } from '../../../kubernetes/node/images/site-source.ts';
import { nameWithDigest, parseReference } from '../../../kubernetes/node/registries/reference.ts';
import { chainLayers } from '../../../kubernetes/node/repair/image-record.ts';
import { importImage } from '../../../kubernetes/node/repair/import-images.ts';
import { ImageError } from '../image-error.ts';
import {
  blobOf,
  chooseManifest,
  configSchema,
  ownArchitecture,
  parseJson,
  parseManifest,
  type ReadDocument,
} from '../manifest.ts';
import { fetchBlobs } from '../peers/fetch-blobs.ts';
import { type ImageSite, sharingOf } from '../site.ts';
import { keyedLock } from '../store/keyed-lock.ts';
import { canonicalName, findLoaded, registryHost, type SiteImage } from '../store/record.ts';
import { SystemImages } from '../system/system-images.ts';
import { copiedNames } from '../system/wanted-images.ts';
import { dropStaged, openImport } from './open-import.ts';
import { preparePull } from './prepare-pull.ts';

const syncMilliseconds = 5_000;
/** A slot that does not answer must not keep other images from being pulled. */
const slotMilliseconds = 30_000;

export function siteSource(site: ImageSite, system = new SystemImages(site)): SiteSource {
  const { catalog, serving } = site;
  const inTurn = keyedLock();
  const offer = (image: SiteImage, name: string): OfferedImage => {
    // The digest in the name of a system image is only an alias.
    const digest = (!image.system && parseReference(name).digest) || image.manifests[0]!;
    return {
      digest,
      unpack: (signal) => inTurn(digest, () => unpackImage(site, { ...image, name }, digest, signal)),
    };
  };
  return {
    async findLoaded(reference) {
      if (serving.obstacle === null) await within(syncMilliseconds, catalog.informer.synced);
      const image = findLoaded(catalog.known(), reference);
      if (image !== undefined) return offer(image, canonicalName(reference));
      if (parseReference(reference).host !== registryHost) return null;
      const missing = new ImageError(
        'missing',
        'It was not pushed: "trivet image list" shows the site’s images.',
      );
      return { digest: null, unpack: () => Promise.reject(missing) };
    },
    async findOfSystem(reference) {
      const [name] = copiedNames([reference]);
      const source = name && (await within(slotMilliseconds, system.find(name)));
      if (!name || !source) return null;
      if (!('place' in source)) return offer(source, name);
      // No unpacked image has this digest, because the copy is yet to be made.
      return {
        digest: source.id,
        unpack: async (signal) => offer(await system.keep(name, source.id), name).unpack(signal),
      };
    },
    isWanted: (name) => site.kept.wanted()?.includes(name) ?? false,
    findPulled(namespace, reference) {
      const wanted = canonicalName(reference);
      const image = catalog
        .known()
        .find(
          ({ name, pulled }) =>
            name === wanted && pulled?.namespace === namespace && pulled.architecture === ownArchitecture,
        );
      return image === undefined || sharingOf(site) !== 'copies' ? null : offer(image, wanted);
    },
    preparePull: (request) => preparePull(site, request),
  };
}

export async function unpackImage(
  site: ImageSite,
  image: SiteImage,
  digest: string,
  signal: AbortSignal,
): Promise<void> {
  const { id, ...parts } = await readParts(site, image, digest, signal);
  const layers = parts.layers.map(({ blob }) => blob);
  const labels = { 'io.cri-containerd.image': 'managed', ...(image.system && { [systemCopyLabel]: 'true' }) };
  const names = [...new Set([image.name, nameWithDigest(image.name, digest), id])].map((name) => ({
    name,
    labels,
  }));
  await using stack = new AsyncDisposableStack();
  const { api, engine } = await openImport(site, stack);
  const attempt = async (): Promise<boolean> => {
    await fetchBlobs(site, layers, signal);
    // The store keeps the layers of a loaded image, so containerd needs no second copy.
    return await importImage(
      api,
      engine,
      { ...parts, names },
      { keepsBlobs: image.pulled !== undefined, signal },
    );
  };
  if (!(await attempt())) {
    for (const layer of layers) await site.blobs.verify(layer.digest);
    if (!(await attempt())) throw new ImageError('damaged', 'A layer is damaged: check the node’s disk.');
  }
  await api.call('updateImage', { image: { name: image.name, labels, target: parts.target } });
  await untilKnown(
    engine.socket,
    names.map(({ name }) => [name, id]),
  );
  if (image.pulled) await dropStaged(site, image.blobs);
}

async function readParts(site: ImageSite, image: SiteImage, digest: string, signal: AbortSignal) {
  const read: ReadDocument = async (wanted) => {
    const blob = image.blobs.find((one) => one.digest === wanted);
    if (blob === undefined) return null;
    await site.blobs.verify(wanted);
    await fetchBlobs(site, [blob], signal);
    return await site.blobs.read(wanted);
  };
  const top = await read(digest);
  const manifest = await chooseManifest(read, top);
  const configBytes = manifest && (await read(manifest.config.digest));
  const config = parseJson(configBytes, configSchema);
  if (!top || !manifest || !configBytes || config?.architecture !== ownArchitecture || config.os !== 'linux')
    throw new ImageError(
      'invalid',
      `It is for ${image.platforms.join(', ') || 'no platform'}: load or push it for linux/${ownArchitecture}.`,
    );
  if (config.rootfs.diff_ids.length !== manifest.layers.length)
    throw new ImageError('invalid', 'Its layers do not match rootfs.diff_ids: export it again.');
  return {
    id: manifest.config.digest,
    target: { ...blobOf(top), mediaType: parseManifest(top).mediaType },
    documents: [...manifest.documents, configBytes].map((bytes) => ({
      digest: blobOf(bytes).digest,
      base64: bytes.toString('base64'),
    })),
    layers: chainLayers(manifest.layers, config.rootfs.diff_ids),
  };
}
