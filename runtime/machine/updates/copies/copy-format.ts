/**
 * A copy is an update file that a machine makes from its running slot. Its frames are not compressed, so its
 * bytes follow from the slot's content alone, and the build can sign its manifest in advance. The signed
 * heads are in the slot's folder on the boot partition (`../formats.md`). Pure.
 */
import * as z from 'zod';
import { encryptFrame } from '../encryption.ts';
import { decodeManifest, headBytes, storedBytes, type UpdateManifest, type UpdatePart } from '../format.ts';

export const copiesName = 'copies.json';

export const copySchema = z.object({
  sha256: z.string().regex(/^[0-9a-f]{64}$/),
  sizeBytes: z.int().min(1),
  /** As in the manifest. */
  encryptedFor: z.string().optional(),
});
export type Copy = z.infer<typeof copySchema>;

/** `head` is the start of the file up to its parts, in base64. */
const copiesSchema = z.array(z.object({ sha256: copySchema.shape.sha256, head: z.base64() }));
export type SignedCopy = z.infer<typeof copiesSchema>[number];

export interface OpenedCopy {
  readonly copy: Copy;
  readonly head: Buffer;
  readonly manifest: UpdateManifest;
}

export type ReadPart = (part: UpdatePart, offset: number, length: number) => Promise<Buffer>;

export const copyFrameBytes = 1024 * 1024;
/** A zstd frame without a size or checksum, and with a window of 128 KiB (RFC 8878, 3.1.1). */
const frameHeader = Buffer.from('28b52ffd0038', 'hex');
const [blockBytes, blockHeaderBytes] = [128 * 1024, 3];

export function encodeCopies(copies: readonly SignedCopy[]): Buffer {
  return Buffer.from(`${JSON.stringify(copiesSchema.parse(copies))}\n`);
}

/** Checks no signature, because the receiver does. Throws if the text is damaged. */
export function decodeCopies(text: string): readonly OpenedCopy[] {
  return copiesSchema.parse(JSON.parse(text)).map(({ sha256, head: encoded }) => {
    const head = Buffer.from(encoded, 'base64');
    const manifest = decodeManifest(head.subarray(headBytes));
    const sizeBytes = manifest.parts.reduce((sum, part) => sum + storedBytes(part), head.length);
    const { encryptedFor } = manifest;
    return { copy: { sha256, sizeBytes, ...(encryptedFor && { encryptedFor }) }, head, manifest };
  });
}

/** Whether this part is the file with the signed heads. A copy cannot contain its own head. */
export function isCopiesPart(part: UpdatePart): boolean {
  return part.kind === 'file' && part.path === copiesName;
}

/** Whether an update has the frames of a copy. */
export function isCopy({ parts }: UpdateManifest): boolean {
  return parts.every(
    (part) =>
      !isCopiesPart(part) &&
      part.frames.length === Math.ceil(part.sizeBytes / copyFrameBytes) &&
      storedBytes(part) > part.sizeBytes,
  );
}

/** Prefers the encrypted copy. Returns undefined if a machine with this key can read none. */
export function chooseCopy(copies: readonly Copy[], keyFingerprint: string | undefined): Copy | undefined {
  return (
    copies.find(({ encryptedFor }) => encryptedFor === keyFingerprint) ??
    copies.find(({ encryptedFor }) => encryptedFor === undefined)
  );
}

/** Yields the file from `offset` on. */
export async function* copyBytes(
  { head, manifest }: Omit<OpenedCopy, 'copy'>,
  { readPart, updateKey }: { readonly readPart: ReadPart; readonly updateKey?: string | undefined },
  offset = 0,
): AsyncGenerator<Buffer> {
  if (offset < head.length) yield head.subarray(offset);
  const key = manifest.encryptedFor && updateKey;
  let at = head.length;
  for (const part of manifest.parts)
    for (const [index, length] of part.frames.entries()) {
      const skipped = Math.max(0, offset - at);
      at += length;
      if (skipped >= length) continue;
      const start = index * copyFrameBytes;
      const content = await readPart(part, start, Math.min(copyFrameBytes, part.sizeBytes - start));
      yield copyFrame(content, key).subarray(skipped);
    }
}

/** Returns a zstd frame of raw blocks, encrypted if there is a key. */
export function copyFrame(content: Buffer, updateKey: string | undefined): Buffer {
  const pieces: Buffer[] = [frameHeader];
  for (let at = 0; at < content.length; at += blockBytes) {
    const block = content.subarray(at, at + blockBytes);
    const header = Buffer.alloc(blockHeaderBytes);
    header.writeUIntLE((block.length << 3) | Number(at + blockBytes >= content.length), 0, blockHeaderBytes);
    pieces.push(header, block);
  }
  return encryptFrame(updateKey, Buffer.concat(pieces));
}
