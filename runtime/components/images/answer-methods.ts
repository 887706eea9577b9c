/** Answers `trivet image`. */

import { zstdDecompressSync } from 'node:zlib';
import type { Served, ValidParams } from '../../admin/methods.ts';
import { messageOf } from '../../base/message-of.ts';
import { isWitnessNode } from '../../kubernetes/api/witness-node.ts';
import { keyOf, resources } from '../../kubernetes/client/object-ref.ts';
import { readRootImages } from '../../kubernetes/node/engine/root-images.ts';
import { parseReference } from '../../kubernetes/node/registries/reference.ts';
import { ImageError } from './image-error.ts';
import { totalBytes } from './manifest.ts';
import { methods } from './methods.ts';
import { askNode, fetchBlob, findHolders } from './peers/fetch-blobs.ts';
import { type ImageList, maxPieceBytes } from './protocol.ts';
import { type ImageSite, memberNames, requireQuorum } from './site.ts';
import { hexOf } from './store/blob-store.ts';
import { publish } from './store/publish.ts';
import { findLoaded, isLoaded } from './store/record.ts';
import { keepBefore } from './system/requests.ts';
import type { SystemImages } from './system/system-images.ts';

export function imageMethods(site: ImageSite, system: SystemImages): Served {
  const { blobs } = site;
  return methods.serve({
    'images.begin': (params, { signal }) => begin(site, params, signal),
    'images.piece': ({ digest, offset, data, isZstd }) => {
      const bytes = Buffer.from(data, 'base64');
      const plain = isZstd ? zstdDecompressSync(bytes, { maxOutputLength: maxPieceBytes }) : bytes;
      return blobs.append(hexOf(digest), offset, [plain]);
    },
    'images.commit': async (blob) => {
      if (!blobs.has(blob)) await blobs.commit(hexOf(blob.digest), blob.digest);
      return null;
    },
    'images.publish': async (wanted, { signal }) => {
      const { name, digest } = wanted;
      if ((parseReference(name).digest ?? digest) !== digest)
        throw new ImageError('invalid', `The image has the digest ${digest}: give it a tag with --name.`);
      if (
        site.runningNode() &&
        readRootImages(site.config().containers.images).images.some((one) => one.name === name)
      )
        throw new ImageError(
          'invalid',
          `${name} is part of the system image: choose another tag with --name.`,
        );
      await publish(site, wanted, signal);
      return null;
    },
    'images.list': () => list(site),
    'images.remove': (params) => remove(site, params),
    'images.keepBefore': ({ step }) => keepBefore(system, step),
  });
}

async function begin(site: ImageSite, params: ValidParams<'images.begin'>, signal: AbortSignal) {
  const { blobs } = site;
  requireQuorum(site);
  if (!params.force) await requirePlatform(site, params.platforms);
  for (const { digest } of params.blobs) blobs.hold(digest);
  const missing = params.blobs
    .filter((blob) => !blobs.has(blob))
    .map((blob) => ({ ...blob, offset: blobs.received(hexOf(blob.digest)) ?? 0 }));
  blobs.requireRoom(missing.reduce((sum, { size, offset }) => sum + size - offset, 0));
  // Layers that the site has need not cross its line again.
  const holdersOf = await findHolders(
    site,
    missing.map(({ digest }) => digest),
  );
  for (const blob of missing) await fetchBlob(site, blob, holdersOf(blob.digest), signal).catch(() => {});
  return missing.filter((blob) => !blobs.has(blob));
}

async function requirePlatform({ client }: ImageSite, platforms: readonly string[]): Promise<void> {
  const { items } = await client.list({ ...resources.nodes, namespace: '' });
  const needed = [
    ...new Set(
      items
        .filter((node) => !isWitnessNode(node))
        .flatMap(({ status }) => status?.nodeInfo?.architecture || []),
    ),
  ].map((name) => `linux/${name}`);
  if (needed.length > 0 && !needed.some((platform) => platforms.includes(platform)))
    throw new ImageError(
      'invalid',
      `The image is for ${platforms.join(', ')}, which no node runs: build it with --platform ${needed.join()}, or add --force.`,
    );
}

async function list(site: ImageSite): Promise<ImageList> {
  const members = memberNames(site);
  const isAlone = members.length === 0;
  const loaded = isAlone ? site.catalog.known().filter(isLoaded) : await site.catalog.readLoaded();
  const warnings = isAlone ? ['This node reaches no quorum, so the list shows only what it knows.'] : [];
  const ask = (node: string) =>
    askNode(site, node, 'images.complete', {}).catch((error: unknown) => {
      warnings.push(messageOf(error).startsWith(node) ? messageOf(error) : `${node} has not answered.`);
    });
  const answers = loaded.length === 0 ? [] : await Promise.all(members.map(ask));
  const images = loaded.map(({ name, manifests, blobs, platforms }) => ({
    name,
    digest: manifests[0]!,
    sizeBytes: totalBytes(blobs),
    platforms,
    nodes:
      isAlone && blobs.every((blob) => site.blobs.has(blob))
        ? [site.nodeName() ?? 'this node']
        : members.filter((_, index) => answers[index]?.includes(name)),
  }));
  return { images, warnings: warnings.sort() };
}

async function remove(site: ImageSite, { name, force }: ValidParams<'images.remove'>) {
  requireQuorum(site);
  const loaded = await site.catalog.readLoaded();
  const image = loaded.find((one) => one.name === name);
  if (image === undefined)
    throw new ImageError('missing', `The site has no image ${name}: "trivet image list" shows the names.`);
  const others = loaded.filter((one) => one !== image);
  const { items } = await site.client.list({ ...resources.pods, namespace: '' });
  const user = items.find(
    ({ spec, status }) =>
      !['Succeeded', 'Failed'].includes(status?.phase ?? '') &&
      [...(spec?.initContainers ?? []), ...(spec?.containers ?? [])].some(
        ({ image: reference = '' }) => findLoaded([image], reference) && !findLoaded(others, reference),
      ),
  );
  if (user !== undefined && !force)
    throw new ImageError(
      'inUse',
      `The pod ${keyOf(user)} uses ${name}: remove its workload first, or add --force.`,
    );
  await site.catalog.remove(image);
  return { name };
}
