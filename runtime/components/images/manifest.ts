/** Reads the manifests and indexes of images, in the formats of OCI and Docker. Pure. */
import { hash } from 'node:crypto';
import * as z from 'zod';
import { digestPattern } from '../../kubernetes/node/registries/reference.ts';
import { ImageError } from './image-error.ts';

export const digestSchema = z.string().regex(digestPattern);
export const blobSchema = z.object({ digest: digestSchema, size: z.int().min(0) });
export type Blob = z.infer<typeof blobSchema>;

export const mediaTypes = {
  index: 'application/vnd.oci.image.index.v1+json',
  manifest: 'application/vnd.oci.image.manifest.v1+json',
  dockerIndex: 'application/vnd.docker.distribution.manifest.list.v2+json',
  dockerManifest: 'application/vnd.docker.distribution.manifest.v2+json',
} as const;

/** Larger manifests and configurations are refused, because they are read into memory. */
export const maxDocumentBytes = 4 * 1024 * 1024;
/** An image with more manifests is refused. */
const maxManifests = 128;

const platformSchema = z.object({ os: z.string(), architecture: z.string(), variant: z.string().optional() });
const part = blobSchema.extend({ mediaType: z.string() });
const manifestSchema = z.union([
  z.object({
    mediaType: z.enum([mediaTypes.manifest, mediaTypes.dockerManifest]).default(mediaTypes.manifest),
    config: part,
    layers: z
      .array(part)
      .nullable()
      .transform((layers) => layers ?? []),
  }),
  z.object({
    mediaType: z.enum([mediaTypes.index, mediaTypes.dockerIndex]).default(mediaTypes.index),
    manifests: z.array(part.extend({ platform: platformSchema.optional() })),
  }),
]);
export const configSchema = platformSchema.extend({ rootfs: z.object({ diff_ids: z.array(digestSchema) }) });

export const ownArchitecture = process.arch === 'x64' ? 'amd64' : process.arch;
export const ownPlatform = `linux/${ownArchitecture}`;

/** Returns null if the document is missing. */
export type ReadDocument = (digest: string) => Promise<Buffer | null>;

export function blobOf(bytes: Buffer): Blob {
  return { digest: `sha256:${hash('sha256', bytes)}`, size: bytes.length };
}

export function totalBytes(blobs: readonly Blob[]): number {
  return blobs.reduce((sum, { size }) => sum + size, 0);
}

export function distinct(blobs: readonly Blob[]): Blob[] {
  return [...new Map(blobs.map(({ digest, size }) => [digest, { digest, size }])).values()];
}

/** Returns null if the text is not such a document. */
export function parseJson<Value>(text: Buffer | string | null, schema: z.ZodType<Value>): Value | null {
  try {
    return schema.parse(JSON.parse(String(text)));
  } catch {
    return null;
  }
}

export function parseManifest(bytes: Buffer) {
  const manifest = parseJson(bytes, manifestSchema);
  if (manifest !== null) return manifest;
  throw new ImageError(
    'invalid',
    'The manifest is damaged, or has an obsolete format: convert the image with "skopeo copy --format oci".',
  );
}

/**
 * Lists all parts of an image. An index may lack manifests, because `docker save` and containerd keep only
 * the platforms that they have pulled.
 * @returns `manifests` begins with `top`. `blobs` includes the manifests.
 */
export async function listParts(read: ReadDocument, top: string) {
  const [seen, platforms] = [new Set([top]), new Set<string>()];
  const manifests: string[] = [];
  const blobs: Blob[] = [];
  for (const digest of seen) {
    if (seen.size > maxManifests)
      throw new ImageError(
        'invalid',
        `The image has more than ${maxManifests} manifests: leave platforms out.`,
      );
    const bytes = await read(digest);
    if (bytes === null) continue;
    const manifest = parseManifest(bytes);
    manifests.push(digest);
    blobs.push({ digest, size: bytes.length });
    if ('manifests' in manifest) {
      for (const child of manifest.manifests) seen.add(child.digest);
      continue;
    }
    blobs.push(manifest.config, ...manifest.layers);
    const config = parseJson(await read(manifest.config.digest), configSchema);
    const platform = `${config?.os}/${config?.architecture}`;
    if (config && /^(?!unknown)\w{1,20}\/\w{1,20}$/.test(platform)) platforms.add(platform);
  }
  return { manifests, blobs: distinct(blobs), platforms: [...platforms] };
}

/** Follows indexes to the manifest for an architecture. Returns null if there is none. */
export async function chooseManifest(
  read: ReadDocument,
  top: Buffer | null,
  architecture: string = ownArchitecture,
) {
  const documents: Buffer[] = [];
  for (let bytes = top; bytes !== null && documents.length < 4;) {
    documents.push(bytes);
    const manifest = parseManifest(bytes);
    if ('layers' in manifest) return { ...manifest, documents };
    const fitting = manifest.manifests.find(
      ({ platform }) =>
        platform?.os === 'linux' &&
        platform.architecture === architecture &&
        ['v1', 'v8'].includes(platform.variant || 'v1'),
    );
    const child = fitting ?? manifest.manifests.find(({ platform }) => platform === undefined);
    bytes = child === undefined ? null : await read(child.digest);
  }
  return null;
}
