/**
 * The format of a patch, for its writer (`image/builder/updates/`) and its reader: a head of fixed size, a
 * description, the beginning of the full update (its head and its signed manifest), then the stored pieces.
 * The README.md in this folder describes it in words. Pure.
 *
 * The description is not signed. A reader relies only on the signed manifest. The description only says how
 * to reconstruct the content, which must then match the manifest's digests.
 */
import { createHash } from 'node:crypto';
import * as z from 'zod';
import { headBytes } from './format.ts';
import { UpdateError } from './update-error.ts';

/** Offsets and sizes in bytes; numbers are little endian. */
const head = {
  magic: { offset: 0, size: 8 },
  descriptionBytes: { offset: 8, size: 4 },
  /** The size of the full update's head and manifest. */
  updateStartBytes: { offset: 12, size: 4 },
  /** SHA-256 of the description and of the full update's head and manifest. */
  sha256: { offset: 16, size: 32 },
} as const;
export const patchHeadBytes = 48;
const magic = Buffer.from('TRIVETPA', 'latin1');
const maxDescriptionBytes = 4 * 1024 * 1024;
const maxUpdateStartBytes = headBytes + 1024 * 1024;

/**
 * A part is split into pieces of at most `pieceBytes`. Each piece is made from a range of at most
 * `maxRangeBytes` of the old version. This bounds the reader's memory. Larger pieces and ranges do not
 * make smaller patches.
 */
export const pieceBytes = 2 * 1024 * 1024;
export const maxRangeBytes = 4 * 1024 * 1024;
/**
 * The size limit for a stored piece. It is above `pieceBytes`, because incompressible content grows a little.
 */
const maxStoredBytes = pieceBytes + 64 * 1024;

const digest = z.string().regex(/^[0-9a-f]{64}$/, 'must be a SHA-256 in lower-case hexadecimal');
const pieceSchema = z.strictObject({
  /** The size of the zstd frame in the patch. 0 if the piece is equal to its range in the old version. */
  storedBytes: z.int().min(0).max(maxStoredBytes),
  /** A range of the same part in the old version. It is the dictionary of the zstd frame. */
  oldOffset: z
    .int()
    .min(0)
    .max(2 ** 40),
  oldBytes: z.int().min(0).max(maxRangeBytes),
});
const descriptionSchema = z.strictObject({
  format: z.literal('trivet-patch-1'),
  /** The version that the machine must be running, and its root hash. */
  fromVersion: z.string().max(64),
  fromRootHash: digest,
  /** One digest over all stored pieces. */
  storedSha256: digest,
  /** In the order of the manifest's parts. */
  parts: z
    .array(
      z.strictObject({
        pieces: z.array(pieceSchema),
        /**
         * If true, `pieces` has only the block before the hash tree. The tree is computed from the new root.
         */
        isHashTree: z.boolean(),
      }),
    )
    .max(1000),
});

export type PatchPiece = z.infer<typeof pieceSchema>;
export type PatchDescription = z.infer<typeof descriptionSchema>;

/** Whether the first bytes of a file are those of a patch. */
export function isPatch(start: Uint8Array): boolean {
  return magic.equals(start.subarray(0, magic.length));
}

/**
 * Returns everything in front of the stored pieces.
 * @param updateStart the head and the manifest of the full update
 */
export function encodePatchStart(description: PatchDescription, updateStart: Uint8Array): Uint8Array {
  const text = Buffer.from(`${JSON.stringify(descriptionSchema.parse(description))}\n`, 'utf8');
  const start = Buffer.alloc(patchHeadBytes);
  magic.copy(start, head.magic.offset);
  start.writeUInt32LE(text.length, head.descriptionBytes.offset);
  start.writeUInt32LE(updateStart.length, head.updateStartBytes.offset);
  start.set(digestOf(text, updateStart), head.sha256.offset);
  return Buffer.concat([start, text, updateStart]);
}

type PatchHead = ReturnType<typeof decodePatchHead>;

/**
 * @param bytes the beginning of a file for which `isPatch` is true
 * @throws `UpdateError` `damaged` or `notAnUpdate`
 */
export function decodePatchHead(bytes: Uint8Array) {
  if (bytes.length < patchHeadBytes) throw damagedPatch();
  const buffer = Buffer.from(bytes);
  const descriptionBytes = buffer.readUInt32LE(head.descriptionBytes.offset);
  const updateStartBytes = buffer.readUInt32LE(head.updateStartBytes.offset);
  if (descriptionBytes > maxDescriptionBytes || updateStartBytes > maxUpdateStartBytes) {
    throw damagedPatch();
  }
  const { offset, size } = head.sha256;
  return { descriptionBytes, updateStartBytes, sha256: buffer.subarray(offset, offset + size) };
}

/**
 * Checks and reads the description.
 * @param start the description and the beginning of the full update
 * @throws `UpdateError` `damaged` or `notAnUpdate`
 */
export function decodeDescription(patchHead: PatchHead, start: Uint8Array): PatchDescription {
  const text = start.subarray(0, patchHead.descriptionBytes);
  const updateStart = start.subarray(patchHead.descriptionBytes);
  if (updateStart.length !== patchHead.updateStartBytes) throw damagedPatch();
  if (!digestOf(text, updateStart).equals(patchHead.sha256)) throw damagedPatch();
  try {
    return descriptionSchema.parse(JSON.parse(Buffer.from(text).toString('utf8')));
  } catch (cause) {
    throw new UpdateError(
      'notAnUpdate',
      'This version does not know the format of the patch. Install the full update file.',
      { cause },
    );
  }
}

export function damagedPatch(cause?: unknown): UpdateError {
  return new UpdateError('damaged', 'The patch is damaged or incomplete. Copy it again.', { cause });
}

function digestOf(text: Uint8Array, updateStart: Uint8Array): Buffer {
  return createHash('sha256').update(text).update(updateStart).digest();
}
