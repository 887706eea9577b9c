/**
 * Reads images from an archive or a registry, with the blobs of each platform. Their digests stay as they
 * are.
 */
import { statSync } from 'node:fs';
import { type Content, contentOfFile } from '../../../../runtime/base/image-archive/content.ts';
import { messageOf } from '../../../../runtime/base/message-of.ts';
import { readImages } from '../../../../runtime/cli/image/archive-images.ts';
import {
  type Blob,
  blobOf,
  chooseManifest,
  configSchema,
  distinct,
  maxDocumentBytes,
  parseJson,
  type ReadDocument,
} from '../../../../runtime/components/images/manifest.ts';
import { canonicalName } from '../../../../runtime/components/images/store/record.ts';
import { isReference, parseReference } from '../../../../runtime/kubernetes/node/registries/reference.ts';
import { BuildError } from '../../../base/build-error.ts';
import { type Cache, openCache } from '../../../base/cache/cache.ts';
import { blobFile } from '../../../builder/registry/blob-store.ts';
import { Repository } from '../../../builder/registry/repository.ts';

export const knownPlatforms: readonly string[] = ['linux/amd64', 'linux/arm64'];

export interface SourceOptions {
  /** Replaces the image's name. */
  readonly name: string | undefined;
  /** If it is empty: all of `knownPlatforms` that the image has. */
  readonly platforms: readonly string[];
}

interface Source {
  readonly name: string;
  readonly digest: string;
  readonly readManifest: ReadDocument;
  readonly contentOf: (blob: Blob) => Promise<Content>;
}

export interface SourceImage extends Source {
  readonly variants: readonly { platform: string; manifests: string[]; blobs: readonly Blob[] }[];
}

/** The images stay readable until `stack` is disposed. Rejects with `BuildError`. */
export async function readSource(word: string, options: SourceOptions, stack: AsyncDisposableStack) {
  try {
    // A mistyped file must not be looked for in a registry, so a name needs its tag or digest.
    const isPulled = !statSync(word, { throwIfNoEntry: false }) && isReference(word) && /:[^/]+$/.test(word);
    const sources = isPulled ? [await fromRegistry(word, options)] : await fromArchive(word, options, stack);
    return await Promise.all(sources.map((source) => withVariants(source, options)));
  } catch (error) {
    throw new BuildError('registry', `${word}: ${messageOf(error)}`);
  }
}

async function fromArchive(
  file: string,
  options: SourceOptions,
  stack: AsyncDisposableStack,
): Promise<Source[]> {
  if (!statSync(file, { throwIfNoEntry: false }))
    throw new Error('There is no such file. For an image in a registry, name its tag too.');
  return (await readImages(file, stack, options.name)).map(({ name, manifests, contentOf }) => ({
    name,
    digest: manifests[0]!,
    readManifest: async (digest) => (manifests.includes(digest) ? documentOf(contentOf(digest)) : null),
    contentOf: async ({ digest }) => contentOf(digest),
  }));
}

async function fromRegistry(name: string, options: SourceOptions): Promise<Source> {
  const [reference, cache] = [parseReference(name), openCache()];
  const access = { cache, offline: false, registries: [], certificates: [], environment: process.env };
  const repository = new Repository(reference, access);
  const cached = (digest: string): Content => contentOfFile(blobFile(cache, digest));
  return {
    name: canonicalName(options.name ?? name),
    digest: reference.digest ?? (await repository.resolveTag(reference.tag ?? '')),
    readManifest: (digest) =>
      repository
        .fetchManifest(digest)
        .then(() => cached(digest))
        .then(documentOf),
    contentOf: (blob) => repository.fetchBlob(blob).then(() => cached(blob.digest)),
  };
}

/** Reads an image whose blobs for these platforms are in the cache. */
export function readCached(
  cache: Cache,
  image: Pick<Source, 'name' | 'digest'>,
  platforms: readonly string[],
) {
  const contentOf = async ({ digest }: Pick<Blob, 'digest'>) => contentOfFile(blobFile(cache, digest));
  const readManifest = (digest: string) => contentOf({ digest }).then(documentOf);
  return withVariants({ ...image, contentOf, readManifest }, { name: undefined, platforms });
}

/** Chooses the manifests as the nodes will. */
async function withVariants(source: Source, { platforms }: SourceOptions): Promise<SourceImage> {
  const { name, digest, contentOf } = source;
  if ((parseReference(name).digest ?? digest) !== digest)
    throw new Error(`The image has the digest ${digest}: give it a tag with --name.`);
  const read: ReadDocument = async (wanted) => {
    const bytes = await source.readManifest(wanted);
    if (bytes !== null && blobOf(bytes).digest !== wanted)
      throw new Error(`Its part ${wanted} is damaged: export it again.`);
    return bytes;
  };
  const variants = [];
  for (const platform of knownPlatforms.filter((one) => platforms.length === 0 || platforms.includes(one))) {
    const chosen = await chooseManifest(read, await read(digest), platform.split('/')[1]);
    const config = chosen && parseJson(documentOf(await contentOf(chosen.config)), configSchema);
    if (chosen && `${config?.os}/${config?.architecture}` === platform) {
      const manifests = chosen.documents.map(blobOf);
      const blobs = distinct([...manifests, chosen.config, ...chosen.layers]);
      variants.push({ platform, manifests: manifests.map((one) => one.digest), blobs });
    } else if (platforms.length > 0)
      throw new Error(`It is not for ${platform}: build it for that, or change --platform.`);
  }
  if (variants.length === 0)
    throw new Error(`It is no image for ${knownPlatforms.join(' or ')}: build it for one of them.`);
  return { ...source, variants };
}

function documentOf(content: Content): Buffer {
  return content.read(0, maxDocumentBytes);
}
