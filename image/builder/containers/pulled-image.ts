/** Finds the parts of a registry's image for one architecture, and presents them as an OCI layout. */
import { readFile, stat } from 'node:fs/promises';
import { contentOfFile } from '../../../runtime/base/image-archive/content.ts';
import { BuildError } from '../../base/build-error.ts';
import type { BuildContext } from '../context.ts';
import { blobFile } from '../registry/blob-store.ts';
import { parseManifest } from '../registry/manifest.ts';
import type { Repository } from '../registry/repository.ts';
import { basicVariants, chooseImage } from './choose-image.ts';
import type { OciLayout } from './oci-layout.ts';

export interface PullTarget extends Pick<BuildContext, 'cache' | 'architecture'> {
  /** Without it, all parts must be in the cache. */
  readonly repository?: Repository;
}

export interface PulledImage {
  readonly layout: OciLayout;
  /** The digests by which pods may name the image: of the index, if any, and of the manifest. */
  readonly digests: readonly string[];
}

const parallelDownloads = 3;

export async function openPulledImage(
  name: string,
  digest: string,
  target: PullTarget,
): Promise<PulledImage> {
  const { cache, architecture, repository } = target;
  await repository?.fetchManifest(digest);
  const document = parseManifest(await readFile(blobFile(cache, digest)));
  if ('manifests' in document) {
    const wanted = `linux/${architecture.debian}`;
    const platforms = document.manifests.map(({ platform }) =>
      platform === undefined ? wanted : `${platform.os}/${platform.architecture}`,
    );
    const fitting = document.manifests.filter((_, index) => platforms[index] === wanted);
    const best =
      fitting.find(({ platform }) => platform && basicVariants.includes(platform.variant ?? '')) ??
      fitting[0];
    if (best === undefined) throw lacksPlatform(platforms, wanted);
    const { layout, digests } = await openPulledImage(name, best.digest, target);
    return { layout, digests: [digest, ...digests] };
  }
  if (document.config.mediaType.includes('.helm.'))
    throw new BuildError('registry', 'this is a Helm chart, not a container image: name it under "charts".');
  const find = (part: string) => contentOfFile(blobFile(cache, part));
  const layout = { path: name, manifests: [{ digest }], find };
  await repository?.fetchBlob(document.config);
  // Refuse another architecture before the layers are downloaded.
  await chooseImage(layout, architecture, lacksPlatform);
  const waiting = [...(document.layers ?? [])];
  const work = async (): Promise<void> => {
    for (let layer = waiting.shift(); layer !== undefined; layer = waiting.shift()) {
      await repository?.fetchBlob(layer);
      // Without a repository, a missing layer must be noticed here.
      await stat(blobFile(cache, layer.digest));
    }
  };
  await Promise.all(Array.from({ length: parallelDownloads }, work)).finally(() => waiting.splice(0));
  return { layout, digests: [digest] };
}

/**
 * Returns why an image that `openPulledImage` has fetched is not for another architecture. Downloads nothing.
 */
export async function findPlatformFault(
  digest: string,
  { cache, architecture }: PullTarget,
): Promise<string | null> {
  const document = parseManifest(await readFile(blobFile(cache, digest)));
  const platforms: readonly ({ os: string; architecture: string } | undefined)[] =
    'manifests' in document
      ? document.manifests.map(({ platform }) => platform)
      : [JSON.parse(await readFile(blobFile(cache, document.config.digest), 'utf8'))];
  const wanted = `linux/${architecture.debian}`;
  const names = platforms.map((one) => (one === undefined ? wanted : `${one.os}/${one.architecture}`));
  return names.includes(wanted) ? null : lacksPlatform(names, wanted).message;
}

function lacksPlatform(found: readonly string[], wanted: string): BuildError {
  const names = [...new Set(found)].filter((name) => name !== 'unknown/unknown').join(', ');
  return new BuildError(
    'registry',
    `the image is for ${names || 'no platform'}, not for ${wanted}: choose another tag, or change "architecture".`,
  );
}
