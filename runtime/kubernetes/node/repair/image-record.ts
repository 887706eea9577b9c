/** Describes a pulled image with everything that a new import needs, except the blobs of its layers. */

import { createHash } from 'node:crypto';
import * as z from 'zod';
import { open, readFile } from '../../../base/host/async-files.ts';
import { defineRecord } from '../../../base/records/record.ts';
import { blobFile, type OwnEngine } from './engine-files.ts';
import { nullIfDamaged } from './layer-checksums.ts';

const digestSchema = z.string().regex(/^sha(256|384|512):[0-9a-f]+$/);
const descriptorSchema = z.object({ mediaType: z.string(), digest: digestSchema, size: z.number() });
export type Descriptor = z.infer<typeof descriptorSchema>;

const imageRecordSchema = z.object({
  target: descriptorSchema,
  /** containerd's names of the image: tags, digests and the ID. */
  names: z.array(z.object({ name: z.string(), labels: z.record(z.string(), z.string()) })),
  /** The indexes, the manifest and the configuration. Each refers to the next one. */
  documents: z.array(z.object({ digest: digestSchema, base64: z.string() })),
  /** From the bottom to the top. The chain ID is the name of the layer's snapshot. */
  layers: z.array(z.object({ blob: descriptorSchema, chainId: digestSchema })),
  /** One for each layer; null until they are computed. */
  checksums: z.array(z.object({ listing: z.number(), content: z.number() })).nullable(),
  /** Set from the start of a repair until the image is imported again. */
  awaitsImport: z.boolean(),
});
export type ImageRecord = z.infer<typeof imageRecordSchema>;

export const pulledImageRecord = defineRecord({
  title: 'the record of a pulled image',
  place: { file: 'image-catalog/NAME' },
  version: 1,
  schema: imageRecordSchema,
  empty: null,
  whenDamaged: 'useEmpty',
});

const platformSchema = z.object({ architecture: z.string() });
const manifestSchema = z.union([
  z.object({ config: descriptorSchema, layers: z.array(descriptorSchema) }),
  z.object({ manifests: z.array(descriptorSchema.extend({ platform: platformSchema.optional() })) }),
]);
const configSchema = z.object({ rootfs: z.object({ diff_ids: z.array(digestSchema) }) });
const ownArchitecture = process.arch === 'x64' ? 'amd64' : process.arch;

type ImageParts = Pick<ImageRecord, 'documents' | 'layers'>;

/** Reads an image's documents from containerd's blobs. `unsupported` is, for example, an OCI artifact. */
export async function readImageParts(
  engine: OwnEngine,
  digest: string,
): Promise<ImageParts | 'damaged' | 'unsupported'> {
  const top = await readDocument(engine, digest, manifestSchema);
  if (typeof top === 'string') return top;
  if ('manifests' in top.value) {
    // containerd has fetched only the manifest for this machine.
    const rank = (architecture?: string): number => Number(architecture !== ownArchitecture);
    for (const child of top.value.manifests.toSorted(
      (a, b) => rank(a.platform?.architecture) - rank(b.platform?.architecture),
    )) {
      const parts = await readImageParts(engine, child.digest);
      if (parts === 'unsupported') return parts;
      if (parts !== 'damaged') return { ...parts, documents: [top.document, ...parts.documents] };
    }
    return 'damaged';
  }
  const config = await readDocument(engine, top.value.config.digest, configSchema);
  if (typeof config === 'string') return config;
  const diffIds = config.value.rootfs.diff_ids;
  if (diffIds.length === 0 || diffIds.length !== top.value.layers.length) return 'unsupported';
  return { documents: [top.document, config.document], layers: chainLayers(top.value.layers, diffIds) };
}

export function chainLayers(blobs: readonly Descriptor[], diffIds: readonly string[]): ImageRecord['layers'] {
  let chainId = '';
  return blobs.map((blob, index) => {
    chainId = chainIdOf(chainId, diffIds[index]!);
    return { blob, chainId };
  });
}

/** @param parent '' for the bottom layer */
export function chainIdOf(parent: string, diffId: string): string {
  return parent === ''
    ? diffId
    : `sha256:${createHash('sha256').update(`${parent} ${diffId}`).digest('hex')}`;
}

async function readDocument<Value>(engine: OwnEngine, digest: string, schema: z.ZodType<Value>) {
  const file = blobFile(engine, digest);
  if (!(await hasDigest(file, digest))) return 'damaged';
  const bytes = await readFile(file);
  try {
    return {
      value: schema.parse(JSON.parse(bytes.toString())),
      document: { digest, base64: bytes.toString('base64') },
    };
  } catch {
    return 'unsupported';
  }
}

/** Returns false if the file is missing or damaged. */
export async function hasDigest(file: string, digest: string): Promise<boolean> {
  const [algorithm = '', hex] = digest.split(':');
  const hash = createHash(algorithm);
  // A stream would leave a buffer for each piece to the garbage collector.
  const buffer = Buffer.allocUnsafe(256 * 1024);
  const readAll = async (): Promise<void> => {
    await using handle = await open(file);
    for (let piece = await handle.read(buffer); piece.bytesRead > 0; piece = await handle.read(buffer))
      hash.update(buffer.subarray(0, piece.bytesRead));
  };
  await readAll().catch(nullIfDamaged);
  return hash.digest('hex') === hex;
}

/** Returns the name for messages: a tag if there is one. */
export function shownName({ names, target }: Pick<ImageRecord, 'names' | 'target'>): string {
  return (names.find(({ name }) => !name.includes('sha256:')) ?? names[0])?.name ?? target.digest;
}
