/**
 * Finds the images and their names in an OCI layout, or in the format of `docker save` before Docker 25.
 * Unlike the builder, it keeps all platforms and layers as they are, so that their digests stay valid.
 */
import { createHash } from 'node:crypto';
import * as z from 'zod';
import { isZstd } from '../../base/encoding/unpack-zstd.ts';
import {
  blobOf,
  configSchema,
  digestSchema,
  listParts,
  maxDocumentBytes,
  mediaTypes,
  parseJson,
} from '../../components/images/manifest.ts';
import { canonicalName, type SiteImage } from '../../components/images/store/record.ts';
import { isReference } from '../../kubernetes/node/registries/reference.ts';
import { type ArchiveFiles, type Content, exportAdvice, piecesOf } from './archive-files.ts';

export interface ArchiveImage extends SiteImage {
  readonly contentOf: (digest: string) => Content;
}

interface Layout {
  /** `name` is '' if the archive has none. */
  readonly entries: readonly { readonly name: string; readonly digest: string }[];
  readonly find: (digest: string) => Content | null;
}

const indexSchema = z.object({
  manifests: z.array(
    z.object({ digest: digestSchema, annotations: z.record(z.string(), z.string()).optional() }),
  ),
});
const savedSchema = z.array(
  z.object({ Config: z.string(), RepoTags: z.array(z.string()).nullish(), Layers: z.array(z.string()) }),
);

/** Rejects with full sentences. @param rename replaces the names in the archive */
export async function readImages(files: ArchiveFiles, rename?: string): Promise<readonly ArchiveImage[]> {
  const { entries, find } = readLayout(files) ?? (await convertSaved(files));
  const contentOf = (digest: string) => find(digest) ?? damaged(digest);
  const images = new Map<string, ArchiveImage>();
  for (const { name: own, digest } of entries) {
    const parts = await listParts(async (wanted) => documentOf(find(wanted)), digest);
    for (const blob of parts.blobs) if (contentOf(blob.digest).size !== blob.size) damaged(blob.digest);
    if (parts.blobs.length === 0) damaged(digest);
    // Signatures and attestations stand beside their image.
    if (parts.platforms.length === 0) continue;
    if (!isReference(rename ?? own)) throw new Error('It has an image without a name: add --name NAME:TAG.');
    const name = canonicalName(rename ?? own);
    if ((images.get(name)?.manifests[0] ?? digest) !== digest)
      throw new Error(`It has several images, which cannot all be ${name}: save each under its own name.`);
    images.set(name, { name, ...parts, contentOf });
  }
  if (images.size === 0) throw new Error(`It has no container image. ${exportAdvice}`);
  return [...images.values()];
}

function readLayout(files: ArchiveFiles): Layout | null {
  const index = parseJson(documentOf(files('index.json')), indexSchema);
  const entries = index?.manifests.map(({ digest, annotations = {} }) => {
    const name =
      annotations['io.containerd.image.name'] ?? annotations['org.opencontainers.image.ref.name'] ?? '';
    // A single word is only a tag.
    return { digest, name: /[:/]/.test(name) ? name : '' };
  });
  return entries ? { entries, find: (digest) => files(`blobs/${digest.replace(':', '/')}`) } : null;
}

async function convertSaved(files: ArchiveFiles): Promise<Layout> {
  const blobs = new Map<string, Content>();
  const add = async (kind: string, name: string) => {
    const content = files(name) ?? damaged(name);
    const hash = createHash('sha256');
    for await (const piece of piecesOf(content)) hash.update(piece);
    const digest = `sha256:${hash.digest('hex')}`;
    blobs.set(digest, content);
    return {
      mediaType: `application/vnd.oci.image.${kind}${compressionOf(content)}`,
      digest,
      size: content.size,
    };
  };
  const entries: Layout['entries'][number][] = [];
  for (const { Config, RepoTags, Layers } of parseJson(documentOf(files('manifest.json')), savedSchema) ??
    []) {
    const config = await add('config.v1+json', Config);
    if (!config.digest.endsWith(/[0-9a-f]{64}/.exec(Config)?.[0] ?? '')) damaged(Config);
    const { rootfs } = parseJson(documentOf(files(Config)), configSchema) ?? damaged(Config);
    const layers: object[] = [];
    for (const [index, name] of Layers.entries()) {
      const layer = await add('layer.v1.tar', name);
      if (layer.mediaType.endsWith('.tar') && layer.digest !== rootfs.diff_ids[index]) damaged(name);
      layers.push(layer);
    }
    const bytes = Buffer.from(
      JSON.stringify({ schemaVersion: 2, mediaType: mediaTypes.manifest, config, layers }),
    );
    const { digest, size } = blobOf(bytes);
    blobs.set(digest, { size, read: (offset, length) => bytes.subarray(offset, offset + length) });
    for (const name of RepoTags?.length ? RepoTags : ['']) entries.push({ name, digest });
  }
  return { entries, find: (digest) => blobs.get(digest) ?? null };
}

/** Returns the end of a layer's media type. */
export function compressionOf({ read }: Content): '+gzip' | '+zstd' | '' {
  const start = read(0, 4);
  if (start[0] === 0x1f && start[1] === 0x8b) return '+gzip';
  return isZstd(start) ? '+zstd' : '';
}

function documentOf(content: Content | null): Buffer | null {
  return content?.read(0, maxDocumentBytes) ?? null;
}

function damaged(part: string): never {
  throw new Error(`Its part ${part} is missing or damaged: export the image again.`);
}
