/**
 * Container images in a fleet's bucket. Each blob is stored once, as encrypted parts. An image's index is
 * such a blob too, and has the keys of the others. A signed configuration has the digest and the key of the
 * index.
 */
import { createCipheriv, createDecipheriv, hash } from 'node:crypto';
import { zstdCompressSync, zstdDecompressSync } from 'node:zlib';
import * as z from 'zod';
import { randomBytes } from '../../../base/host/random.ts';
import { isReference } from '../../../kubernetes/node/registries/reference.ts';
import { blobSchema, digestSchema, maxDocumentBytes } from '../../images/manifest.ts';

export const imagesFolder = 'images';
/** A broken download loses at most this much for each connection. */
export const partBytes = 2 ** 20;
/** Compression adds a little to data that is compressed already. */
export const maxSealedBytes = partBytes + 8 * 1024;
const [nonceBytes, tagBytes] = [12, 16];

const storedBlobSchema = blobSchema.extend({ key: z.base64().length(44) });
export type StoredBlob = z.infer<typeof storedBlobSchema>;

export const fleetImageSchema = z.object({
  /** The complete name. */
  name: z.string().refine(isReference),
  digest: digestSchema,
  index: storedBlobSchema.extend({ size: z.int().min(1).max(maxDocumentBytes) }),
  /** A hash of what `trivet fleet apply` has made it from. Only that command reads it. */
  inputs: z.string().max(64).optional(),
});
export type FleetImage = z.infer<typeof fleetImageSchema>;

/** For each platform, such as `linux/amd64`: all blobs that it needs. `manifests` begins with the top one. */
export const indexSchema = z.array(
  z.object({ platform: z.string(), manifests: z.array(digestSchema), blobs: z.array(storedBlobSchema) }),
);
export type ImageIndex = z.infer<typeof indexSchema>;

export function partsOf({ size }: StoredBlob): readonly number[] {
  return Array.from({ length: Math.ceil(size / partBytes) }, (_, part) => part);
}

export function pathOfPart({ key }: StoredBlob, part: number): string {
  return `${imagesFolder}/${hash('sha256', key).slice(0, 32)}.${part}`;
}

export function sealPart({ key }: StoredBlob, part: number, plain: Buffer): Buffer {
  const nonce = randomBytes(nonceBytes);
  const cipher = createCipheriv('aes-256-gcm', Buffer.from(key, 'base64'), nonce).setAAD(
    Buffer.from(`${part}`),
  );
  return Buffer.concat([nonce, cipher.update(zstdCompressSync(plain)), cipher.final(), cipher.getAuthTag()]);
}

/**
 * Returns null for a damaged part. All sites with the image know its keys, so check the blob's digest too.
 */
export function openPart({ key, size }: StoredBlob, part: number, file: Buffer): Buffer | null {
  try {
    const nonce = file.subarray(0, nonceBytes);
    const decipher = createDecipheriv('aes-256-gcm', Buffer.from(key, 'base64'), nonce, {
      authTagLength: tagBytes,
    })
      .setAAD(Buffer.from(`${part}`))
      .setAuthTag(file.subarray(-tagBytes));
    const packed = Buffer.concat([decipher.update(file.subarray(nonceBytes, -tagBytes)), decipher.final()]);
    const plain = zstdDecompressSync(packed, { maxOutputLength: partBytes });
    return plain.length === Math.min(partBytes, size - part * partBytes) ? plain : null;
  } catch {
    return null;
  }
}
